import AviaryJute
import AviaryRecords

/// The counter by which a server numbers the children of a znode.
///
/// It does not wrap around. After 2,147,483,647 children, Aviary refuses a sequential create. Apache
/// ZooKeeper gives that number again and again, or a negative one to requests that arrive together.
/// Such numbers order nothing, and names repeat.
enum SequenceCounter {
    /// The number from which a queue takes no more items.
    ///
    /// The distance to the end leaves room for the items that other clients put at the same time.
    static let queueMax: UInt32 = 2_147_000_000

    /// Returns the number of the next child; the `cversion` of a reply also counts deletions.
    static func next(of parent: Stat) -> UInt32 {
        UInt32(bitPattern: parent.cversion &+ parent.numChildren) / 2
    }

    /// Returns whether the number of a sequential name was given at the end of the counter.
    ///
    /// A negative number counts if it follows a prefix that ends with a dash, as those of queues do.
    static func isAtEnd(item name: ByteString) -> Bool {
        name.bytes.suffix(10).elementsEqual(String(Int32.max).utf8)
            || name.bytes.dropLast(10).suffix(2).elementsEqual("--".utf8)
    }
}
