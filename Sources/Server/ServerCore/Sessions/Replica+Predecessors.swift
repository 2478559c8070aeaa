import AviaryJute
import AviaryRecords
import DequeModule
import Quorum

// A learner finds the request of a result by session and xid. A client that takes over a session
// counts its xids from the start again, while writes of the previous connection may still be in
// progress. Their results must not answer the new requests.
//
// There are two kinds of such writes:
//
// - Writes that another server forwarded. The leader proposed them before it let the session move.
//   A follower gets those proposals before the leader's consent, so they have lower zxids than all
//   requests of the new connection. An observer learns of a transaction only when it is committed.
//   It therefore asks the leader for a sync, whose answer comes after all of them and before the
//   results of later requests.
// - Writes that this server forwarded. The leader need not have proposed them by then, so their
//   xids are recorded.

extension Replica {
    /// Records the open writes of a closed connection, because their results will still arrive.
    func leaveUnclaimed(_ connection: Connection) {
        guard !isPrimary, connection.session != .none else { return }
        var writes = connection.predecessorWrites
        for request in connection.outstanding where request.isWrite { writes.append(request.xid) }
        awaited.leave(writes, of: connection.session)
    }

    /// Separates the requests of the session's earlier connections from those of its new
    /// connection.
    func notePredecessors(_ connection: Connection, _ session: SessionID) {
        connection.predecessorWrites = awaited.takeWrites(of: session)
        connection.predecessorEnd = peer?.lastLogged ?? .none
    }

    /// Asks for a sync if this server is an observer, after the leader has let a session move to
    /// this connection.
    func awaitPredecessors(_ connection: Connection) {
        guard case .observing = role else { return }
        connection.predecessorEnd = .endless
        awaited.expectSync(connection.id, isOurs: true)
        var path = JuteWriter(capacity: 8)
        path.writeString("/")
        forward(Xid(0), .sync, path.copyBytes(), connection)
    }

    /// Handles the answer to that sync: all results of the session's earlier connections have
    /// arrived.
    ///
    /// The peer may have logged later transactions from the same packet, which can be results of the
    /// new connection. So the last applied transaction counts.
    func predecessorsEnded(_ connection: Connection) {
        connection.predecessorEnd = lastZxid
    }

    /// Whether a result belongs to an earlier connection of the session.
    func isOfPredecessor(_ header: TransactionHeader, _ connection: Connection) -> Bool {
        let isLeft = connection.predecessorWrites.removeThrough(header.cxid)
        return isLeft || header.zxid <= connection.predecessorEnd
    }
}
