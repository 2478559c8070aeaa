import AviaryJute
import AviaryRecords

/// Splits the bytes of one quorum link into packets.
///
/// Packets have no length prefix; a packet is complete when it can be read.
struct PacketStream {
    /// The limit for the identities in a request, in bytes: far more than a client can
    /// authenticate.
    private static let identitiesSizeMax = 1 << 20

    private var bytes: [UInt8] = []
    private var start = 0

    /// The number of bytes that were not read yet.
    var count: Int { bytes.count - start }

    mutating func append(_ more: RawSpan) {
        // The closure copies and does not keep the pointer.
        unsafe more.withUnsafeBytes { pointer in unsafe bytes.append(contentsOf: pointer) }
    }

    /// Returns the next packet; nil if more bytes are needed.
    mutating func next(sizeMax: Int) throws(JuteError) -> QuorumPacket? {
        guard start < bytes.count else { return nil }
        let packet: QuorumPacket
        let end: Int
        do {
            var reader = JuteReader(bytes.rawSpan)
            try reader.skip(start)
            packet = try QuorumPacket(from: &reader, dataSizeMax: sizeMax)
            end = reader.offset
        } catch JuteError.truncated {
            // The limit allows for the data and a reasonable number of identities; valid packets
            // are smaller.
            guard count <= 4 * sizeMax + PacketStream.identitiesSizeMax else {
                throw .unreasonableLength(count)
            }
            return nil
        }
        consume(through: end)
        return packet
    }

    /// Returns all unread bytes unchanged, for the change from packets to a snapshot.
    mutating func takeAll() -> [UInt8] {
        let rest = start == 0 ? bytes : Array(bytes[start...])
        bytes = []
        start = 0
        return rest
    }

    private mutating func consume(through end: Int) {
        start = end
        if start == bytes.count {
            bytes.removeAll(keepingCapacity: bytes.capacity <= 1 << 20)
            start = 0
        } else if start >= 1 << 16, start * 2 >= bytes.count {
            bytes.removeFirst(start)
            start = 0
        }
    }
}
