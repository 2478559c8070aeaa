import AviaryRecords
import Quorum

// A client may ask for a session whose end is proposed but not committed. The server answers that
// the session has expired only after the commit. A leader that has lost its quorum, but does not
// know it yet, could otherwise report a live session as expired. The wait is limited: either the
// end is committed, or the leadership ends and these handshakes are closed.

/// The clients and learners that wait until the end of a session is committed.
struct EndWaiters {
    /// Those that wait for the end of one session.
    struct Group {
        /// The waiting connections to this server, in order.
        var connections: [ConnectionID] = []
        /// The waiting learners, and how often each has asked: every question needs its own answer.
        var learners: [LinkID: Int] = [:]
    }

    private var groups: [SessionID: Group] = [:]

    /// Whether neither a client nor a learner waits.
    var isEmpty: Bool { groups.isEmpty }

    mutating func add(_ connection: ConnectionID, _ session: SessionID) {
        groups[session, default: Group()].connections.append(connection)
    }

    mutating func add(_ link: LinkID, _ session: SessionID) {
        groups[session, default: Group()].learners[link, default: 0] += 1
    }

    /// Returns those that wait for the end of a session, and removes them.
    mutating func take(_ session: SessionID) -> Group? { groups.removeValue(forKey: session) }

    mutating func remove(_ connection: ConnectionID, _ session: SessionID) {
        guard session != .none, !groups.isEmpty else { return }
        groups[session]?.connections.removeAll { $0 == connection }
    }

    mutating func removeAll() { groups.removeAll() }
}

extension Replica {
    /// Whether the end of the session is proposed but not committed.
    func isEnding(_ session: SessionID) -> Bool {
        sessions.tracker[session]?.isClosing ?? false
    }

    /// Keeps a client waiting until the end of its session is committed.
    func awaitEnd(of session: SessionID, _ connection: Connection) {
        endWaiters.add(connection.id, session)
    }

    /// Keeps a learner waiting that asked for one of its clients.
    func awaitEnd(of session: SessionID, for link: LinkID) {
        endWaiters.add(link, session)
    }

    /// Answers all waiting clients and learners, because the end of the session is committed.
    func sessionEnded(_ session: SessionID) {
        guard let waiters = endWaiters.take(session) else { return }
        for id in waiters.connections {
            if let connection = clients[id] { refuseSession(connection) }
        }
        for (link, count) in waiters.learners.sorted(by: { $0.key < $1.key }) {
            for _ in 0..<count { peer?.answerRevalidate(link, session, isValid: false) }
        }
    }
}
