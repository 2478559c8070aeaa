import AviaryJute
import AviaryRecords

/// Finds the end of a snapshot on a quorum link.
///
/// It parses every byte and trusts no length.
struct SnapshotStream {
    /// The last zxid in the snapshot.
    let zxid: Zxid
    private var parser = SnapshotParser()
    private var bytes: [UInt8] = []
    /// The bytes that `takePart` has removed.
    private var takenCount = 0
    /// The size of the body in `bytes`; the signature follows it.
    private var bodyCount = 0

    init(zxid: Zxid) { self.zxid = zxid }

    /// The reasons for rejecting a stream.
    enum Failure: Error {
        case malformed
        case tooLarge
    }

    /// Adds received bytes; returns the bytes after the snapshot once it is complete, and nil
    /// before.
    mutating func append(_ more: [UInt8], sizeMax: Int) throws(Failure) -> [UInt8]? {
        if !parser.isComplete {
            var ignored = IgnoringSink()
            do {
                bodyCount += try parser.feed(more.rawSpan, into: &ignored)
            } catch {
                throw .malformed
            }
        }
        if bytes.isEmpty { bytes = more } else { bytes += more }
        guard takenCount + bytes.count <= sizeMax else { throw .tooLarge }
        let end = bodyCount + 4 + SnapshotItem.signature.count
        guard parser.isComplete, bytes.count >= end else { return nil }
        var expected = JuteWriter(capacity: 16)
        expected.writeBuffer(SnapshotItem.signature)
        guard Array(bytes[bodyCount..<end]) == expected.copyBytes() else { throw .malformed }
        let rest = Array(bytes[end...])
        bytes.removeLast(rest.count)
        return rest
    }

    /// Removes the received part of the body if it has at least `size` bytes, and more will follow.
    mutating func takePart(of size: Int) -> [UInt8]? {
        guard bytes.count >= size, !parser.isComplete else { return nil }
        takenCount += exchange(&bodyCount, with: 0)
        return exchange(&bytes, with: [])
    }

    /// Returns the rest of the stream, including its signature.
    consuming func takeBytes() -> [UInt8] { bytes }
}
