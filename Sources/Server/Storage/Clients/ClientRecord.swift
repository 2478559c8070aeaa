internal import AviaryJute
package import AviaryRecords

/// Where the client of a session connected from, or how its connection has ended.
///
/// The log of transactions has only the numbers of sessions. Each record says everything about its
/// connection, so that the last one is enough.
package struct ClientRecord: Equatable, Sendable {
    /// What has happened to the connection.
    package enum Event: String, Sendable {
        /// The session has begun on it, or continued on it.
        case connected
        /// The client has proved another identity.
        case authenticated
        /// The client or the network has ended it.
        case lost
        /// The server has closed it.
        case closed
        /// An administrator has disconnected the client.
        case shed

        /// Whether the connection has ended.
        package var isEnd: Bool {
            switch self {
            case .connected, .authenticated: false
            case .lost, .closed, .shed: true
            }
        }
    }

    /// The milliseconds since 1970 by the clock of the client's server.
    package var time: Int64
    /// What has happened.
    package var event: Event
    /// The session of the client.
    package var session: SessionID
    /// The address and port of the client.
    package var client: Endpoint
    /// The identities that the client has proved, without secrets.
    package var identities: [Identity]

    /// Makes a record.
    package init(
        time: Int64, event: Event, session: SessionID, client: Endpoint, identities: [Identity]
    ) {
        self.time = time
        self.event = event
        self.session = session
        self.client = client
        self.identities = identities
    }

    /// The most bytes of the record in memory and in the file, roughly.
    package var size: Int {
        identities.reduce(100) { $0 + 3 * ($1.scheme.count + $1.id.count) }
    }
}

// A record is one line of text:
//
//     1798005425123 connected 0x1000a3f00010002 10.0.0.7:51234 digest:alice 1a2b3c4d
//
// The last field is a checksum of the line before it. Later releases may add fields in front of it.
extension ClientRecord {
    /// The record as a line.
    package var line: String {
        let users = identities.map {
            ClientRecord.escape($0.scheme.bytes) + ":" + ClientRecord.escape($0.id.bytes)
        }
        let text =
            "\(time) \(event.rawValue) \(session) \(client) "
            + (users.isEmpty ? "-" : users.joined(separator: ","))
        let sum = String(Adler32.checksum(Array(text.utf8).rawSpan), radix: 16)
        return "\(text) \(sum)\n"
    }

    /// Reads a line without its end; nil if it is no complete record.
    package init?(line: ArraySlice<UInt8>) {
        guard let last = line.lastIndex(of: UInt8(ascii: " ")),
            let sum = UInt32(String(decoding: line[(last + 1)...], as: UTF8.self), radix: 16),
            sum == Adler32.checksum(Array(line[..<last]).rawSpan)
        else { return nil }
        let fields = line[..<last].split(separator: UInt8(ascii: " "))
        guard fields.count >= 5, let time = Int64(String(decoding: fields[0], as: UTF8.self)),
            let event = Event(rawValue: String(decoding: fields[1], as: UTF8.self)),
            let session = UInt64(
                String(decoding: fields[2].dropFirst(2), as: UTF8.self), radix: 16),
            let client = ClientRecord.endpoint(fields[3])
        else { return nil }
        var identities: [Identity] = []
        for field in fields[4].split(separator: UInt8(ascii: ",")) {
            guard let colon = field.firstIndex(of: UInt8(ascii: ":")) else { continue }
            identities.append(
                Identity(
                    scheme: ByteString(ClientRecord.unescape(field[..<colon])),
                    id: ByteString(ClientRecord.unescape(field[(colon + 1)...]))))
        }
        self.init(
            time: time, event: event, session: SessionID(Int64(bitPattern: session)),
            client: client, identities: identities)
    }

    private static func endpoint(_ field: ArraySlice<UInt8>) -> Endpoint? {
        guard let colon = field.lastIndex(of: UInt8(ascii: ":")),
            let port = UInt16(String(decoding: field[(colon + 1)...], as: UTF8.self))
        else { return nil }
        let host = field[..<colon].filter { $0 != UInt8(ascii: "[") && $0 != UInt8(ascii: "]") }
        return Endpoint(host: ByteString(host), port: port)
    }

    /// Writes all bytes that could end the field, the line or the text as `%` and two digits.
    private static func escape(_ bytes: [UInt8]) -> String {
        var text: [UInt8] = []
        for byte in bytes {
            if byte > 0x20, byte < 0x7f, !reserved.contains(byte) {
                text.append(byte)
            } else {
                text += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: text, as: UTF8.self)
    }

    private static let reserved = Array("%,:".utf8)
    private static let digits = Array("0123456789abcdef".utf8)

    private static func unescape(_ field: ArraySlice<UInt8>) -> [UInt8] {
        var bytes: [UInt8] = []
        var rest = field
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), rest.count >= 2,
                let value = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
            {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return bytes
    }
}
