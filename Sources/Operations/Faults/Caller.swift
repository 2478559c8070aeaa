internal import ServerHosts

/// Finds out which server has opened a connection to another one, from the first bytes that it sends.
enum Caller {
    /// What the first bytes say.
    enum Answer: Equatable {
        case server(Int64)
        /// More bytes are needed.
        case incomplete
        /// The bytes are none of a ZooKeeper server, for example because they are encrypted.
        case unknown
    }

    /// Looks at the first bytes of a connection to a port.
    static func find(in bytes: [UInt8], at port: DetouredPort) -> Answer {
        func number(_ place: Int) -> Int64 {
            bytes[place..<(place + 8)].reduce(0) { $0 << 8 | Int64($1) }
        }
        switch port {
        case .election:
            // The version of the greeting, which is negative, and the id of the server.
            guard bytes.count >= 16 else { return .incomplete }
            return number(0) < 0 ? .server(number(8)) : .unknown
        case .quorum:
            // A packet with its type, a zxid and data. The data begins with the id of the server.
            guard bytes.count >= 24 else { return .incomplete }
            let type = number(0) >> 32
            return type == 11 || type == 16 ? .server(number(16)) : .unknown
        }
    }
}
