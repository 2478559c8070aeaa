import AviaryMutants
import AviaryRecords

// The hand-over of leadership on request. The leader proposes a configuration change that changes
// no member but names the next leader, which leads from the commit on. Followers, including those
// of Apache ZooKeeper, switch to it without an election.

/// A planned change of the leader, with the commit of a configuration change.
struct HandOver: Equatable {
    var successor: ServerID
    /// The zxid of the configuration change.
    var zxid: Zxid
    /// When the hand-over is given up.
    ///
    /// The change is then committed, and the leader stays.
    var deadline: Int64
}

extension Leader {
    /// Returns whether `server` could take over: it must be a voter that is synchronized.
    func canSucceed(_ server: ServerID, _ context: PeerContext) -> Bool {
        server != context.settings.myID && context.committed.isVoter(server)
            && candidate(server) != nil
    }

    private func candidate(_ server: ServerID) -> LearnerConnection? {
        learners.first {
            $0.server == server && $0.kind == .follower && $0.isForwarding && $0.isSynchronized
        }
    }

    /// Plans the hand-over to `server` with the next proposal, which must change the configuration.
    mutating func handOver(to server: ServerID, _ context: PeerContext) {
        handOver = HandOver(
            successor: server, zxid: nextZxid,
            deadline: context.has(.handOverTimeout) ? context.now + FailoverTimes.handOver : .max)
    }

    /// Hands over at once, without a transaction, and so without this server's disk.
    mutating func resign(for server: ServerID, _ context: inout PeerContext) {
        let data = Activation(leader: server).bytes
        for learner in learners
        where learner.phase == .serving && context.readsSigns(learner.server) {
            context.effects.send(
                learner.link, QuorumPacket(.resignation, zxid: lastProposed, data: data))
        }
        succession = Succession(leader: server, zxid: lastProposed)
        end(.resigned(server: server))
    }

    /// Limits a commit up to `zxid` while a hand-over waits for the successor.
    ///
    /// A server with more history than the new leader could not follow it. Aviary logs all proposals that
    /// come before the commit, so it need only have acknowledged the change. Apache ZooKeeper may drop
    /// them, so it must have acknowledged them all. Later commits wait, and so do most clients.
    mutating func held(_ zxid: Zxid?, _ context: PeerContext) -> Zxid? {
        guard let zxid, let planned = handOver, zxid >= planned.zxid else { return zxid }
        guard let candidate = candidate(planned.successor), context.now < planned.deadline else {
            handOver = nil
            return zxid
        }
        let logsAll = candidate.readsSecureClients && !Mutant.handOverAwaitsAll.isOn
        let needed = logsAll ? planned.zxid : lastProposed
        if candidate.acknowledged >= needed { return zxid }
        let before = Zxid(planned.zxid.rawValue - 1)
        guard let first = context.history.tail.first?.zxid, first <= before else { return nil }
        return before
    }

    /// Returns the successor that was requested for the change at `zxid`; nil if there is none.
    func wantedSuccessor(at zxid: Zxid) -> ServerID? {
        guard let planned = handOver, planned.zxid == zxid,
            let candidate = candidate(planned.successor), candidate.acknowledged >= zxid
        else { return nil }
        return planned.successor
    }

    /// Gives up a hand-over whose time has run out.
    mutating func giveUpHandOver(_ context: inout PeerContext) {
        guard let planned = handOver, context.now >= planned.deadline,
            context.fires(.handOverTimeout)
        else { return }
        hasNewAcknowledgements = true
        evaluateAcknowledgements(&context)
        handOver = nil
    }
}
