import AviaryJute
import AviaryRecords
import Configuration
import Storage

// Tells where the clients of sessions come from. The log of transactions has only the numbers of
// sessions, and no other server learns the addresses.

extension Replica {
    /// The most identities of a client that are recorded, and the most bytes of each id.
    ///
    /// A client can prove many long ones, and records wait in memory.
    private static var recordedCountMax: Int { 8 }
    private static var recordedSizeMax: Int { 256 }

    /// Records what has happened to the connection of a session.
    func record(_ event: ClientRecord.Event, _ connection: Connection) {
        guard settings.recordsClients else { return }
        let made = record(event, connection, at: now.wallMilliseconds)
        recentClients.take(made)
        emit(.recordClient(made))
    }

    /// Returns a record of a connection.
    func record(
        _ event: ClientRecord.Event, _ connection: Connection, at time: Int64
    ) -> ClientRecord {
        let address = connection.credentials.first { $0.scheme == "ip" }?.id ?? ""
        var proved = connection.credentials.filter { $0.scheme != "ip" }
        if let application = policy.application(of: proved) {
            proved.insert(Identity(scheme: "application", id: ByteString(application.name)), at: 0)
        }
        return ClientRecord(
            time: time, event: event, session: connection.session,
            client: Endpoint(host: address, port: connection.port),
            identities: proved.prefix(Replica.recordedCountMax).map(recorded))
    }

    /// Returns an identity without its hash, and not too long.
    private func recorded(_ identity: Identity) -> Identity {
        var recorded = identity.scheme == "digest" ? access.shown(identity) : identity
        if recorded.id.count > Replica.recordedSizeMax {
            recorded.id = ByteString(
                recorded.id.bytes.prefix(Replica.recordedSizeMax) + Array("…".utf8))
        }
        return recorded
    }
}
