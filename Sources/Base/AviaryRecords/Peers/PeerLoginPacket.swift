public import AviaryJute

/// A packet of the login between two servers.
///
/// The login comes before all other messages, except for the greeting on an election port.
public struct PeerLoginPacket: Equatable, Sendable {
    /// The progress of a login.
    public enum Status: Int32, Sendable {
        case underWay = 0
        case succeeded = 1
        case failed = -1
    }

    /// The first bytes of every login packet.
    ///
    /// No other first message of a server begins with them.
    public static let magic: Int64 = 0x5f24_3501_3501_edcc
    /// The longest token in bytes.
    public static let tokenSizeMax = KerberosStep.tokenSizeMax

    /// The progress of the login.
    public var status: Status
    /// The data of the login mechanism.
    public var token: [UInt8]

    /// Makes a packet of the login.
    public init(_ status: Status, _ token: [UInt8] = []) {
        self.status = status
        self.token = token
    }

    /// Reads a packet.
    ///
    /// `.truncated` means that more bytes are needed.
    public init(from reader: inout JuteReader) throws(JuteError) {
        guard try reader.readInt64() == PeerLoginPacket.magic,
            let status = Status(rawValue: try reader.readInt32())
        else { throw .invalidValue }
        // A missing token has the length -1 and counts as empty.
        let length = Int(try reader.readInt32())
        guard length >= -1, length <= PeerLoginPacket.tokenSizeMax else {
            throw .unreasonableLength(length)
        }
        self.status = status
        self.token = try reader.readBytes(count: max(0, length))
    }

    /// The bytes of the packet on the wire.
    public var encoded: [UInt8] {
        var writer = JuteWriter(capacity: 16 + token.count)
        writer.writeInt64(PeerLoginPacket.magic)
        writer.writeInt32(status.rawValue)
        writer.writeBuffer(token)
        return writer.copyBytes()
    }

    /// Removes the first packet from `bytes` and returns it; nil if more bytes are needed.
    public static func take(from bytes: inout [UInt8]) throws(JuteError) -> PeerLoginPacket? {
        do {
            var reader = JuteReader(bytes.rawSpan)
            let packet = try PeerLoginPacket(from: &reader)
            let size = reader.offset
            bytes.removeFirst(size)
            return packet
        } catch JuteError.truncated {
            return nil
        }
    }
}
