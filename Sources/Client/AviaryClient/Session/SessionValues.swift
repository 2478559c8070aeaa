internal import AviaryRecords

// The values that go into the session machine and come out of it.

/// The identity of a request, from its submission until it completes.
package struct RequestID: Hashable, Comparable, Sendable {
    /// A number that counts up from 1.
    package var rawValue: UInt64

    /// Creates the identity of a request from its number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Orders requests by age, the oldest first.
    package static func < (left: RequestID, right: RequestID) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// The identity of a watcher, which receives the events of watches.
package struct WatcherID: Hashable, Comparable, Sendable {
    /// The number 0 for the session's own listener; other watchers count up from 1.
    package var rawValue: UInt64

    /// Creates the identity of a watcher from its number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// The session's own listener.
    ///
    /// It receives each event once, even if it has set several watches on the znode.
    package static let session = WatcherID(0)

    /// Orders watchers by age, the oldest first.
    package static func < (left: WatcherID, right: WatcherID) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// The identity of one attempt to reach a server.
///
/// It separates events of this connection from those of earlier ones.
package struct AttemptID: Hashable, Sendable {
    /// A number that counts up from 1.
    package var rawValue: UInt64

    /// Creates the identity of an attempt from its number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// A watch that a request sets if it succeeds.
package struct WatchIntent: Equatable, Sendable {
    /// The kinds of watches.
    package enum Kind: Sendable {
        /// The data of an existing znode; set by `getData`.
        case data
        /// A znode that exists or not; set by `exists`.
        case existence
        /// The list of children; set by `getChildren`.
        case children
        /// A znode and the list of its children, until the watch is removed; set by `addWatch`.
        case persistent
        /// A znode and all znodes below it, until the watch is removed; set by `addWatch`.
        case recursive

        /// Whether the watch stays after its first event.
        var isLasting: Bool { self == .persistent || self == .recursive }
    }

    /// The kind of the watch.
    package var kind: Kind
    /// The path on the server.
    package var path: Path
    /// The watcher that receives the events.
    package var watcher: WatcherID

    /// Creates a watch.
    package init(kind: Kind, path: Path, watcher: WatcherID) {
        self.kind = kind
        self.path = path
        self.watcher = watcher
    }
}

/// A request without its xid, which it gets when it is sent.
package struct SessionRequest: Equatable, Sendable {
    /// The identity by which the reply finds its caller.
    package var id: RequestID
    /// The operation.
    package var type: OpCode
    /// The encoded record of the operation.
    package var body: [UInt8]
    /// The watch that the request sets, if any.
    package var watch: WatchIntent?

    /// Creates a request.
    package init(id: RequestID, type: OpCode, body: [UInt8], watch: WatchIntent? = nil) {
        self.id = id
        self.type = type
        self.body = body
        self.watch = watch
    }
}

/// The result of a request.
package struct SessionReply: Equatable, Sendable {
    /// `.ok`, or the reason why the request failed.
    package var error: ErrorCode
    /// The zxid in the reply's header; zero if no server replied.
    package var zxid: Zxid
    /// The encoded record of the reply; empty if the request failed.
    package var body: [UInt8]
    /// Whether a server may have performed the request although it failed.
    package var mayHaveBeenPerformed: Bool

    /// Creates a reply.
    package init(
        error: ErrorCode, zxid: Zxid = .zero, body: [UInt8] = [],
        mayHaveBeenPerformed: Bool = false
    ) {
        self.error = error
        self.zxid = zxid
        self.body = body
        self.mayHaveBeenPerformed = mayHaveBeenPerformed
    }
}

/// An action that the driver must perform.
///
/// The order of effects is the order of the actions.
package enum SessionEffect: Equatable, Sendable {
    /// Resolve the name, connect, and report `dialed` or `connectionLost` for this attempt.
    case dial(ServerAddress, AttemptID)
    /// Ask DNS for the servers of this name, and report `foundServers`.
    case lookUp(String)
    /// Ask a server whether it has a quorum, and report `foundQuorum` for this attempt if it has.
    case ask(ServerAddress, AttemptID)
    /// Find out whether the server is trusted, and report `checked` for this attempt.
    case check(ServerAddress, AttemptID)
    /// Answer the server's Kerberos token, or make the first one for nil, and report
    /// `kerberosStepped` for this attempt.
    case kerberos([UInt8]?, AttemptID)
    /// Write one frame, including its length, to the connection.
    case send([UInt8])
    /// Close the connection, or stop the attempt to connect.
    case hangUp
    /// Deliver the reply to the caller of the request.
    ///
    /// This happens once for each request.
    case completed(RequestID, SessionReply)
    /// Deliver the event to the watchers.
    case notified(WatchEvent, [WatcherID])
    /// Report the new state to the listeners of the session.
    case changed(SessionState)
    /// Report that no server serves the session, after one attempt with each of them.
    case roundFailed
}
