/// A checksum over everything that the servers of a run have done.
///
/// It covers the packets with their times, the changes of files, and the replies to clients, but no
/// log messages. Two versions of the code that behave the same have the same digest for each seed.
package struct RunDigest: Sendable {
    /// The checksum so far.
    package private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325

    /// Adds a number.
    mutating func add(_ number: Int64) {
        value = (value ^ UInt64(bitPattern: number)) &* 0x9e37_79b9_7f4a_7c15
        value ^= value >> 32
    }

    /// Adds bytes and their count.
    mutating func add(_ bytes: some Sequence<UInt8>) {
        var count: Int64 = 0
        // A generic iterator would allocate for each byte.
        for byte in Array(bytes) {
            value = (value ^ UInt64(byte)) &* 0x100_0000_01b3
            count += 1
        }
        add(count)
    }
}
