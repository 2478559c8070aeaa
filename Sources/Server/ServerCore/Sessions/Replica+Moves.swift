import AviaryMutants
import AviaryRecords
import Quorum

// A session moves when its client connects again. The former connection may still look alive, and
// may have writes that must never take effect now. Only the leader's memory knows the owner of a
// session. So it logs each move, as an error transaction, and answers the handshake after the commit.

/// Who asks to continue a session.
enum SessionTaker {
    case connection(ConnectionID)
    case learner(LinkID)
}

extension Replica {
    /// Returns the learner on a link, or this server for no link; nil if that learner has gone.
    func owner(behind link: LinkID?) -> SessionOwner? {
        guard let link else { return .local }
        return peer?.learner(on: link).map { .learner($0.server) }
    }

    /// Gives a session to its new connection, on a leader or a standalone server.
    func move(_ session: SessionID, to taker: SessionTaker, timeout: Int32) {
        guard sessions.tracker.touch(session, timeout: timeout, now: now.monotonicMilliseconds)
        else { return answer(taker, about: session) }
        let link: LinkID? = if case .learner(let link) = taker { link } else { nil }
        guard let owner = owner(behind: link) else { return }
        sessions.tracker[session]?.owner = owner
        guard settings.keepsConnections else { return answer(taker, about: session) }
        guard let zxid = propose(error: .sessionMoved, session: session, xid: .moved) else {
            return
        }
        if Mutant.moveAnsweredEarly.isOn { return answer(taker, about: session) }
        takers[zxid] = taker
    }

    /// Handles a committed move, on every server.
    func moved(_ header: TransactionHeader) {
        if let former = clients[header.session], !Mutant.movedSessionKept.isOn {
            former.moveCount += 1
            if hold.isActive { close(former) }
        }
        if let id = awaited.connection(wanting: header.session) { clients[id]?.moveCount += 1 }
        if let taker = takers.removeValue(forKey: header.zxid) {
            answer(taker, about: header.session)
        }
    }

    private func answer(_ taker: SessionTaker, about session: SessionID) {
        let tracked = sessions.tracker[session]
        switch taker {
        case .learner(let link):
            if isEnding(session) { return awaitEnd(of: session, for: link) }
            peer?.answerRevalidate(link, session, isValid: tracked != nil)
        case .connection(let id):
            guard let connection = clients[id] else { return }
            if isEnding(session) { return awaitEnd(of: session, connection) }
            guard let tracked else { return refuseSession(connection) }
            if tracked.owner == .local {
                established(connection, session)
            } else {
                close(connection)
            }
        }
    }
}
