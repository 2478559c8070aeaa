// What has happened to one znode, out of the transactions of a log. A machine without I/O: the caller
// reads the log.

internal import AviaryJute
package import AviaryRecords
package import Formats

/// The history of one path.
package struct ZnodeHistory {
    /// Why a znode was removed.
    package enum Removal: Equatable, Sendable {
        /// A client has deleted it.
        case request
        /// Its session has ended: the client closed it.
        case closedSession
        /// Its session has ended: the servers heard nothing from the client for the session's time.
        case expiredSession
        /// Its session has ended, because the ensemble was restored or recovered.
        case restoredEnsemble
        /// It was an empty container, or its time to live was over.
        case server
    }

    /// What has happened.
    package enum Change: Equatable, Sendable {
        case created(CreateTransaction)
        case setData([UInt8]?, version: Int32)
        case setACL([ACL], version: Int32)
        case removed(Removal)
    }

    /// A change, and the transaction that made it.
    package struct Event: Equatable, Sendable {
        package var header: TransactionHeader
        package var change: Change
    }

    /// The path.
    package let path: Path
    /// The changes so far, oldest first.
    package private(set) var events: [Event] = []
    /// The session that owns the znode now; nil for one that is not ephemeral.
    private var owner: SessionID?

    /// Begins with a path of which nothing is known.
    package init(of path: Path) { self.path = path }

    /// Says that the znode existed before the first transaction, and belonged to a session.
    package mutating func assumeOwner(_ session: SessionID) { owner = session }

    /// Whether a transaction with these bytes can concern the path.
    ///
    /// Most transactions do not, and need no decoding.
    package func concerns(_ bytes: RawSpan) -> Bool {
        // Old logs do not list what a session owned.
        path.isNamed(in: bytes) || owner != nil && bytes.isEndOfSession
    }

    /// Returns the changes since the last call, and forgets them.
    ///
    /// So the memory does not grow with the history.
    package mutating func takeEvents() -> [Event] {
        defer { events.removeAll() }
        return events
    }

    /// Takes the next transaction of the log.
    package mutating func take(_ transaction: Transaction) {
        for part in transaction.body.parts { take(part, transaction.header) }
    }

    private mutating func take(_ body: TransactionBody, _ header: TransactionHeader) {
        switch body {
        case .create(let create) where create.path == path:
            owner = create.isEphemeral ? header.session : nil
            note(header, .created(create))
        case .setData(path, let data, let version), .reconfig(path, let data, let version):
            note(header, .setData(data, version: version))
        case .setACL(path, let acl, let version): note(header, .setACL(acl, version: version))
        case .delete(path, let isContainer):
            owner = nil
            note(header, .removed(isContainer ? .server : .request))
        case .closeSession(let ephemerals)
        where ephemerals?.contains(path) ?? (owner == header.session):
            owner = nil
            // A client counts its requests from 1. The servers end a session without a request.
            let removal: Removal =
                switch header.cxid {
                case Xid(0): .expiredSession
                case .restored: .restoredEnsemble
                default: .closedSession
                }
            note(header, .removed(removal))
        default: break
        }
    }

    private mutating func note(_ header: TransactionHeader, _ change: Change) {
        events.append(Event(header: header, change: change))
    }
}

extension ZnodeHistory.Event {
    /// The change as a phrase.
    package var account: String {
        switch change {
        case .created(let create):
            "created: \(create.kind), \(HistoryText.size(create.data)), \(HistoryText.acl(create.acl))"
        case .setData(let data, let version):
            "data changed: version \(version), \(HistoryText.size(data))"
        case .setACL(let acl, let version):
            "ACL changed: version \(version), \(HistoryText.acl(acl))"
        case .removed(.request): "deleted by a client"
        case .removed(.closedSession): "removed with its session, which the client closed"
        case .removed(.expiredSession):
            "removed with its session, which expired: the servers heard nothing from the client"
        case .removed(.restoredEnsemble):
            "removed with its session, which ended because the ensemble was restored or recovered"
        case .removed(.server):
            "removed by the server: it was an empty container, or its time to live was over"
        }
    }

    /// Returns the change as one line, with the client that it came from.
    package func line(from client: RecordedClients.Connection?, showsData: Bool = false) -> String {
        "\(HistoryText.time(header.time))  \(header.zxid)  \(header.origin(client))  "
            + detail(client) + HistoryText.value(showsData ? data : nil)
    }

    /// Returns the change as JSON on one line, with the client that it came from.
    package func json(
        from client: RecordedClients.Connection?, showsData: Bool = false
    ) -> JSONValue {
        let value = showsData ? [HistoryText.field(data)] : []
        return .object(
            [
                JSONValue.Field("time", .string(HistoryText.time(header.time))),
                JSONValue.Field("zxid", .string(header.zxid.description)),
                JSONValue.Field("session", .string(header.session.description)),
                JSONValue.Field("change", .string(name)),
                JSONValue.Field("detail", .string(detail(client))),
            ] + header.fields(client) + value)
    }

    /// The data that the change has written; nil if it has written none.
    var data: [UInt8]? {
        switch change {
        case .created(let create): create.data
        case .setData(let data, _): data
        case .setACL, .removed: nil
        }
    }

    private func detail(_ client: RecordedClients.Connection?) -> String {
        guard change == .removed(.expiredSession), let fate = client?.fate(of: header.time) else {
            return account
        }
        return "\(account); \(fate)"
    }

    /// The change as a word for programs.
    package var name: String {
        switch change {
        case .created: "created"
        case .setData: "data"
        case .setACL: "acl"
        case .removed(.request): "deleted"
        case .removed(.closedSession): "sessionClosed"
        case .removed(.expiredSession): "sessionExpired"
        case .removed(.restoredEnsemble): "sessionDropped"
        case .removed(.server): "reaped"
        }
    }
}
