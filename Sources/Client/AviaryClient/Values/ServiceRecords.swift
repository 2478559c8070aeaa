/// Reads the answer of a DNS server to a question for SRV records.
///
/// Priorities and weights are ignored, as by other ZooKeeper clients: a client tries the servers in a
/// random order of its own.
struct ServiceRecords {
    /// The number of the record type SRV.
    private static let type = 33
    /// The most labels and pointers in a name.
    ///
    /// The protocol allows 127 labels.
    private static let partsMax = 255

    private let bytes: [UInt8]
    private var place = 0

    private init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Returns the servers in the order of the answer; nil if the answer is malformed.
    ///
    /// Records without a host or a port say that there is no server.
    static func servers(in answer: [UInt8]) -> [ServerAddress]? {
        var records = ServiceRecords(answer)
        return records.read()
    }

    private mutating func read() -> [ServerAddress]? {
        // The header: an id, flags, and the numbers of questions, answers and other records.
        place = 4
        guard let questions = number(), let answers = number() else { return nil }
        place = 12
        for _ in 0..<questions {
            guard name() != nil else { return nil }
            place += 4
        }
        var servers: [ServerAddress] = []
        for _ in 0..<answers {
            guard name() != nil, let type = number() else { return nil }
            // The class and the time to live.
            place += 6
            guard let size = number(), place + size <= bytes.count else { return nil }
            let end = place + size
            if type == Self.type {
                place += 4
                guard let port = number(), let host = name() else { return nil }
                if port > 0, !host.isEmpty { servers.append(ServerAddress(host: host, port: port)) }
            }
            place = end
        }
        return servers
    }

    private mutating func number() -> Int? {
        guard place + 2 <= bytes.count else { return nil }
        defer { place += 2 }
        return Int(bytes[place]) << 8 | Int(bytes[place + 1])
    }

    /// Reads a name without the dot at its end.
    ///
    /// A pointer says where the rest of the name stands.
    private mutating func name() -> String? {
        var labels: [String] = []
        var next = place
        var end: Int?
        for _ in 0..<Self.partsMax {
            guard next < bytes.count else { return nil }
            let length = Int(bytes[next])
            switch length {
            case 0:
                place = end ?? next + 1
                return labels.joined(separator: ".")
            case 1..<64:
                guard next + length < bytes.count else { return nil }
                let label = bytes[(next + 1)...(next + length)]
                let isText = label.allSatisfy { (0x21...0x7e).contains($0) && $0 != 0x2e }
                guard isText else { return nil }
                labels.append(String(decoding: label, as: UTF8.self))
                next += length + 1
            case 0xc0...:
                guard next + 1 < bytes.count else { return nil }
                end = end ?? next + 2
                next = (length & 0x3f) << 8 | Int(bytes[next + 1])
            default: return nil
            }
        }
        return nil
    }
}
