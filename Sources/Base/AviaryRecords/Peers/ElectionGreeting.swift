public import AviaryJute

/// The first message on a connection to an election port.
public struct ElectionGreeting: Equatable, Sendable {
    /// The version to send by default; all servers since 3.5 can read it.
    public static let version1: Int64 = -65536
    /// The version with several addresses, which servers before 3.6 cannot read.
    public static let version2: Int64 = -65535
    /// The longest text of addresses, in bytes.
    public static let addressSizeMax = 2048

    /// The id of the sender.
    public var server: ServerID
    /// The sender's addresses as `host:port`, separated by `|`; empty from servers older than 3.5.
    public var address: ByteString

    /// Makes a greeting.
    public init(server: ServerID, address: ByteString) {
        self.server = server
        self.address = address
    }

    /// Makes the greeting of a server with these addresses, or with as many of them as fit.
    public init(server: ServerID, addresses: [Endpoint]) {
        var text: [UInt8] = []
        for address in addresses {
            let next = Array((text.isEmpty ? "" : "|").utf8) + Array("\(address)".utf8)
            if text.count + next.count > ElectionGreeting.addressSizeMax { break }
            text += next
        }
        self.init(server: server, address: text.isEmpty ? "0.0.0.0:0" : ByteString(text))
    }

    /// Reads a greeting of any version.
    ///
    /// `.truncated` means that more bytes are needed.
    public init(from reader: inout JuteReader) throws(JuteError) {
        let first = try reader.readInt64()
        if first >= 0 {
            self.server = ServerID(first)
            self.address = ""
            return
        }
        guard first == ElectionGreeting.version1 || first == ElectionGreeting.version2 else {
            throw .invalidValue
        }
        self.server = ServerID(try reader.readInt64())
        let length = Int(try reader.readInt32())
        guard length > 0, length <= ElectionGreeting.addressSizeMax else {
            throw .unreasonableLength(length)
        }
        self.address = ByteString(try reader.readBytes(count: length))
    }

    /// Writes the greeting in this version; only `version2` may have several addresses.
    public func write(to writer: inout JuteWriter, version: Int64 = ElectionGreeting.version1) {
        writer.writeInt64(version)
        writer.writeInt64(server.rawValue)
        writer.writeString(address)
    }
}
