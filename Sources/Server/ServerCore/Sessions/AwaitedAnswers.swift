import AviaryRecords
import DequeModule

/// What this server has asked the leader for its clients, without an answer so far.
///
/// A leader asks itself, but only for syncs.
struct AwaitedAnswers {
    /// The connections whose syncs the leader has not answered, in the order of the requests.
    ///
    /// `isOurs` marks a sync that this server itself asked for.
    private var syncs = Deque<(connection: ConnectionID, isOurs: Bool)>()
    /// Sessions that the leader has been asked about, and the connections that want them.
    private var revalidating: [SessionID: ConnectionID] = [:]
    /// Writes forwarded by connections that have since closed, by session.
    private var unclaimed: [SessionID: Deque<Xid>] = [:]

    // MARK: Syncs

    /// Records a sync that waits for the leader.
    mutating func expectSync(_ connection: ConnectionID, isOurs: Bool) {
        syncs.append((connection, isOurs))
    }

    /// Returns the connection of the sync that the leader has answered.
    mutating func takeSync() -> (connection: ConnectionID, isOurs: Bool)? { syncs.popFirst() }

    // MARK: Sessions that move to this server

    /// Records that the leader was asked whether a session may continue at a connection.
    mutating func expectSession(_ session: SessionID, at connection: ConnectionID) {
        revalidating[session] = connection
    }

    func connection(wanting session: SessionID) -> ConnectionID? { revalidating[session] }

    /// Returns the connection that wants a session, and forgets the question.
    mutating func takeSession(_ session: SessionID) -> ConnectionID? {
        revalidating.removeValue(forKey: session)
    }

    /// Forgets the question about a session if this connection, which has closed, has asked it.
    mutating func closed(_ connection: ConnectionID, _ session: SessionID) {
        if revalidating[session] == connection { revalidating[session] = nil }
    }

    // MARK: Writes of closed connections

    /// Records the open writes of a closed connection, because their results will still arrive.
    mutating func leave(_ writes: Deque<Xid>, of session: SessionID) {
        if !writes.isEmpty { unclaimed[session, default: []] += writes }
    }

    /// Returns the open writes of the session's closed connections, and forgets them.
    mutating func takeWrites(of session: SessionID) -> Deque<Xid> {
        unclaimed.removeValue(forKey: session) ?? []
    }

    /// Handles a result for a session that has no connection here.
    mutating func received(_ header: TransactionHeader) {
        guard !unclaimed.isEmpty, header.type != .createSession,
            var writes = unclaimed[header.session]
        else { return }
        _ = writes.removeThrough(header.cxid)
        let isOver = writes.isEmpty || header.type == .closeSession
        unclaimed[header.session] = isOver ? nil : writes
    }

    // MARK: The end of a leader

    /// Forgets all questions of clients.
    mutating func forgetClients() {
        syncs.removeAll()
        revalidating.removeAll()
    }

    /// Forgets all writes: the results of a former leader do not arrive any more.
    mutating func forgetWrites() { unclaimed.removeAll() }
}

extension Deque<Xid> {
    /// Removes the first xid equal to this one, and all before it, which got no result.
    ///
    /// Returns whether there was one.
    mutating func removeThrough(_ xid: Xid) -> Bool {
        guard !isEmpty, let index = firstIndex(of: xid) else { return false }
        removeFirst(index + 1)
        return true
    }
}
