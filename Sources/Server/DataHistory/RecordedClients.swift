// Where the clients of sessions came from. Each server records its own clients, and a session can move
// from one server to another.

internal import AviaryJute
package import AviaryRecords
import Formats
package import Storage

/// The connections of all recorded sessions.
package struct RecordedClients {
    /// A connection of a client.
    package struct Connection: Equatable, Sendable {
        /// The milliseconds since 1970 at which the connection was first recorded.
        package var since: Int64
        /// The address and port of the client.
        package var client: Endpoint
        /// The identities that the client has proved.
        package var identities: [Identity]
        /// The record of its end; nil if there is none.
        package var end: ClientRecord?
    }

    /// How far a transaction may seem to lie outside its connection, in milliseconds.
    ///
    /// The clocks of servers differ. Transactions further away came through a server without
    /// records, such as an earlier release.
    private static let clockTolerance: Int64 = 10_000
    /// How many of a session's last connections are compared with a new record.
    private static let comparedCount = 8

    private var connections: [SessionID: [Connection]] = [:]

    /// Begins without any record.
    package init() {}

    /// Whether there is no record at all.
    package var isEmpty: Bool { connections.isEmpty }

    /// Reads the records in a data directory, if there are any.
    package mutating func read(
        _ directory: String, in fileSystem: any FileSystem
    ) throws(StorageError) {
        try ClientRecordFile.read(directory, of: fileSystem) { take($0) }
    }

    /// Takes a record.
    ///
    /// The records of one server come in their order. The same one may come twice, because a new file
    /// repeats open connections.
    package mutating func take(_ record: ClientRecord) {
        var all = connections.removeValue(forKey: record.session) ?? []
        defer { connections[record.session] = all }
        let known = all.indices.suffix(RecordedClients.comparedCount).last { index in
            all[index].client == record.client
                && (all[index].end == nil || all[index].since == record.time
                    || all[index].end == record)
        }
        guard let known else {
            let end = record.event.isEnd ? record : nil
            all.append(
                Connection(
                    since: record.time, client: record.client, identities: record.identities,
                    end: end))
            return
        }
        if all[known].end == nil || record.event.isEnd {
            all[known].identities = record.identities
        }
        if record.event.isEnd { all[known].end = record }
    }

    /// Sorts the connections of sessions that have moved between servers.
    ///
    /// Call it after the last record, and before the first question.
    package mutating func sort() {
        for (session, all) in connections where all.count > 1 {
            connections[session] = all.sorted { $0.since < $1.since }
        }
    }

    /// Returns the connection that a transaction came from; nil if it is not recorded.
    package func connection(of header: TransactionHeader) -> Connection? {
        guard let all = connections[header.session] else { return nil }
        // Search the first connection that began after the transaction.
        var range = all.startIndex..<all.endIndex
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            if all[middle].since <= header.time {
                range = (middle + 1)..<range.upperBound
            } else {
                range = range.lowerBound..<middle
            }
        }
        // The transaction that opens a session comes before its first connection is recorded.
        let found = all[max(range.lowerBound - 1, 0)]
        // The servers end a session long after its connection.
        let isRequest = ![Xid(0), .restored, .moved].contains(header.cxid)
        let end = isRequest ? found.end?.time ?? .max : .max
        let tolerance = RecordedClients.clockTolerance
        return found.since - tolerance <= header.time && header.time - tolerance <= end
            ? found : nil
    }
}

extension RecordedClients.Connection {
    /// The client as a phrase: `10.0.0.7:51234 as digest:alice`.
    package var account: String {
        let users = identities.map(\.account).joined(separator: ", ")
        return client.description + (users.isEmpty ? "" : " as \(users)")
    }

    /// How the connection has ended, for a session that has expired at a time; nil if that is not
    /// recorded.
    func fate(of expired: Int64) -> String? {
        guard let end else { return nil }
        let time = HistoryText.time(end.time)
        switch end.event {
        case .lost: return "the connection was lost at \(time)"
        case .shed: return "an administrator disconnected the client at \(time)"
        // The server closes a connection when its session has expired.
        case .closed where end.time >= expired - 1000: return "the connection was still open"
        case .closed: return "the server closed the connection at \(time)"
        case .connected, .authenticated: return nil
        }
    }
}

extension Identity {
    /// The identity on one line, with its scheme.
    fileprivate var account: String {
        let id = HistoryText.line(self.id.bytes)
        return HistoryText.line(scheme.bytes) + (id.isEmpty ? "" : ":\(id)")
    }
}

extension TransactionHeader {
    /// The session as a phrase, with its client if that is recorded.
    func origin(_ client: RecordedClients.Connection?) -> String {
        guard session != .none else { return "server" }
        guard let client else { return "session \(session), address not recorded" }
        return "session \(session) from \(client.account)"
    }

    /// The fields of the client as JSON; null if it is not recorded.
    func fields(_ client: RecordedClients.Connection?) -> [JSONValue.Field] {
        let identities = client?.identities.map { JSONValue.string($0.account) }
        return [
            JSONValue.Field("address", JSONValue(client?.client.description)),
            JSONValue.Field("identities", identities.map(JSONValue.list) ?? .null),
        ]
    }
}
