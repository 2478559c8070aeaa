// Clients must not prevent an operator from checking a server. A connection beyond a limit is
// therefore accepted as long as it only sends a four letter word. It is refused when it asks for a
// session.

/// Counts the connections of each address, and decides whether one more is allowed.
struct ConnectionPlaces {
    /// The most connections beyond the client limits, for one address and in total.
    ///
    /// They may only send four letter words.
    static let visitorsPerAddressMax = 16
    static let visitorsMax = 256

    /// The rights of a connection.
    enum Place: Equatable {
        /// The connection may have a session.
        case client
        /// The connection may only send a four letter word.
        case visitor
    }

    /// The most clients of one address (`maxClientCnxns`) and in total (`maxCnxns`); 0 or less is
    /// no limit.
    var perAddressMax: Int
    var max: Int
    private var clients: [[UInt8]: Int] = [:]
    private var visitors: [[UInt8]: Int] = [:]
    private var clientCount = 0
    private var visitorCount = 0

    init(perAddressMax: Int, max: Int) {
        self.perAddressMax = perAddressMax
        self.max = max
    }

    /// Takes a place for a new connection.
    ///
    /// Returns nil if there is none of either kind.
    mutating func take(_ address: [UInt8], mayBeClient: Bool = true) -> Place? {
        if mayBeClient, takeClientPlace(address) { return .client }
        let ofAddress = visitors[address, default: 0]
        guard visitorCount < ConnectionPlaces.visitorsMax,
            ofAddress < ConnectionPlaces.visitorsPerAddressMax
        else { return nil }
        visitors[address] = ofAddress + 1
        visitorCount += 1
        return .visitor
    }

    /// Turns a visitor into a client, if there is room for one by now.
    mutating func promote(_ address: [UInt8]) -> Bool {
        guard takeClientPlace(address) else { return false }
        leave(address, .visitor)
        return true
    }

    /// Frees the place of a closed connection.
    mutating func leave(_ address: [UInt8], _ place: Place) {
        switch place {
        case .client:
            clientCount -= 1
            ConnectionPlaces.decrease(&clients, address)
        case .visitor:
            visitorCount -= 1
            ConnectionPlaces.decrease(&visitors, address)
        }
    }

    private mutating func takeClientPlace(_ address: [UInt8]) -> Bool {
        let ofAddress = clients[address, default: 0]
        if perAddressMax > 0, ofAddress >= perAddressMax { return false }
        if max > 0, clientCount >= max { return false }
        clients[address] = ofAddress + 1
        clientCount += 1
        return true
    }

    private static func decrease(_ counts: inout [[UInt8]: Int], _ address: [UInt8]) {
        let left = counts[address, default: 1] - 1
        counts[address] = left > 0 ? left : nil
    }
}
