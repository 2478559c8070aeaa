import AviaryRecords

/// The open client connections, by their id and by their session.
struct ClientTable {
    private var all: [ConnectionID: Connection] = [:]
    private var bySession: [SessionID: Connection] = [:]
    var places: ConnectionPlaces

    init(places: ConnectionPlaces) { self.places = places }

    var count: Int { all.count }

    /// All connections, in no particular order.
    var unordered: Dictionary<ConnectionID, Connection>.Values { all.values }

    /// All connections in the order of their ids.
    var sorted: [Connection] { all.values.sorted { $0.id < $1.id } }

    /// The open connection with this id.
    @inline(__always)
    subscript(id: ConnectionID) -> Connection? { all[id] }

    /// The connection that has or wants this session.
    @inline(__always)
    subscript(session: SessionID) -> Connection? { bySession[session] }

    /// Adds a new connection.
    ///
    /// Returns nil if there are too many connections.
    mutating func add(
        _ id: ConnectionID, address: [UInt8], port: UInt16, now: Moment, reachedFileLimit: Int?
    ) -> Connection? {
        guard let place = places.take(address, mayBeClient: reachedFileLimit == nil) else {
            return nil
        }
        let connection = Connection(id: id, address: address, port: port, place, now: now)
        connection.reachedFileLimit = reachedFileLimit
        all[id] = connection
        return connection
    }

    /// Lets a connection ask for a session.
    ///
    /// Returns false if there are too many clients.
    mutating func admit(_ connection: Connection) -> Bool {
        if connection.place == .client { return true }
        guard connection.reachedFileLimit == nil, places.promote(connection.address) else {
            return false
        }
        connection.place = .client
        return true
    }

    /// Assigns a session to a connection, in place of the session's earlier connection.
    mutating func assign(_ session: SessionID, to connection: Connection) {
        bySession[session] = connection
    }

    /// Removes a connection.
    ///
    /// Returns false if it was removed before.
    mutating func remove(_ connection: Connection) -> Bool {
        guard all.removeValue(forKey: connection.id) != nil else { return false }
        if bySession[connection.session] === connection { bySession[connection.session] = nil }
        places.leave(connection.address, connection.place)
        return true
    }
}
