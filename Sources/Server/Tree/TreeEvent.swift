package import AviaryRecords

/// A change of a znode that watchers are notified of.
package struct TreeEvent: Equatable, Sendable {
    /// The kind of change.
    ///
    /// The raw value is the type in a notification.
    package enum Kind: Int32, Sendable {
        case created = 1
        case deleted = 2
        case dataChanged = 3
        case childrenChanged = 4
    }

    /// The kind of change.
    package var kind: Kind
    /// The path of the changed znode.
    package var path: Path
    /// The ACL of the znode at that moment, which decides who may read the event.
    package var acl: [ACL]

    /// Makes an event at `path` for the watchers that `acl` allows to read.
    package init(_ kind: Kind, _ path: Path, acl: [ACL]) {
        self.kind = kind
        self.path = path
        self.acl = acl
    }
}

/// The result of a transaction, for the reply to the client.
package enum TransactionResult: Equatable, Sendable {
    /// A znode was created; the path includes a sequence number.
    case created(Path, Stat)
    /// The data, ACL or configuration has changed; this is the stat afterwards.
    case changed(Stat)
    case deleted
    case checked
    case sessionCreated(timeout: Int32)
    case sessionClosed
    /// The results of all operations. If the leader has aborted the multi, each is an error: `ok`
    /// before the failed operation, then its code, and `runtimeInconsistency` after it.
    case multi([TransactionResult])
    /// The leader has rejected the write, or the write had no effect in a replay.
    case error(ErrorCode)
}

/// The outcome of applying a transaction.
package struct Applied: Equatable, Sendable {
    /// The result for the client.
    package var result: TransactionResult
    /// The events for watchers, in order.
    package var events: [TreeEvent]

    init(_ result: TransactionResult, events: [TreeEvent]) {
        self.result = result
        self.events = events
    }
}
