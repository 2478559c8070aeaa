import AviaryJute
import AviaryRecords

// Changes of the configuration. A change is proposed like any write, needs a quorum of both the old
// and the new configuration, and is in force from its own commit on.

extension Leader {
    /// Returns whether `membership` can be in force at once, because enough of its voters follow
    /// this leader.
    func canActivate(_ membership: Membership, _ context: PeerContext) -> Bool {
        guard canBeRead(membership, context) else { return false }
        var servers: Set<ServerID> = [context.settings.myID]
        for learner in learners where learner.isSynchronized && learner.kind == .follower {
            servers.insert(learner.server)
        }
        return context.isQuorum(servers, of: membership)
    }

    /// Returns whether all learners can read the new configuration.
    ///
    /// ZooKeeper before 3.10 cannot read a port for TLS. Such a follower would leave, and every
    /// leader with the change in its log would propose it again, so the ensemble would stop
    /// permanently.
    private func canBeRead(_ membership: Membership, _ context: PeerContext) -> Bool {
        let isNew = membership.hasSecureClients && !context.committed.hasSecureClients
        return !isNew || learners.allSatisfy { !$0.isForwarding || $0.readsSecureClients }
    }

    /// Commits a configuration change.
    ///
    /// On the leader the configuration is in force before its transaction is delivered; on the
    /// learners, with the packet that commits it.
    mutating func commitChange(_ proposal: Proposal, _ context: inout PeerContext) {
        let successor = successor(at: proposal.zxid, context)
        handOver = nil
        let place = context.committed.member(context.settings.myID)?.quorumEndpoints
        announceFiles(&context)
        context.activate(context.lastSeen)
        context.effects.addLocal(.deliver(proposal))
        let activation = Activation(leader: successor)
        for learner in learners where learner.isForwarding {
            let packet =
                switch learner.kind {
                case .follower:
                    QuorumPacket(
                        .commitAndActivate, zxid: proposal.zxid, data: activation.bytes)
                case .observer:
                    QuorumPacket(
                        .informAndActivate, zxid: proposal.zxid,
                        data: activation.bytes + proposal.bytes)
                }
            context.effects.send(learner.link, packet)
        }
        answerSyncs(&context)
        // The voters have changed, and so may have what all of them know.
        signs.next = context.now
        // The acknowledgements received so far may already be a quorum of the new configuration.
        hasNewAcknowledgements = true
        // The leader may stay the same and only change its address. Learners then have to connect
        // to it there.
        let hasMoved = context.committed.member(context.settings.myID)?.quorumEndpoints != place
        if successor != context.settings.myID || hasMoved {
            succession = Succession(leader: successor, zxid: proposal.zxid)
            end(.successorLeads(successor: successor))
        }
    }

    /// Returns the leader under the proposed configuration.
    ///
    /// This is the server requested by a hand-over; else this server, if it stays a voter at the
    /// same address; else the new configuration's voter that has acknowledged most.
    private func successor(at zxid: Zxid, _ context: PeerContext) -> ServerID {
        if let wanted = wantedSuccessor(at: zxid) { return wanted }
        let me = context.settings.myID
        if let member = context.lastSeen.member(me), member.role == .participant,
            member.quorumEndpoints == context.committed.member(me)?.quorumEndpoints
        {
            return me
        }
        let candidates = learners.filter {
            $0.isForwarding && $0.kind == .follower && $0.acknowledged >= zxid
                && context.lastSeen.isVoter($0.server)
        }
        let best = candidates.max {
            ($0.acknowledged, $0.server) < ($1.acknowledged, $1.server)
        }
        return best?.server ?? me
    }
}

/// The leader under the configuration that is now in force: the data of COMMITANDACTIVATE, and the
/// first bytes of INFORMANDACTIVATE, before the transaction.
struct Activation {
    static let size = 8

    var leader: ServerID

    init(leader: ServerID) { self.leader = leader }

    /// Reads the activation from the beginning of a packet's data; nil if it is too short.
    init?(_ data: [UInt8]?) {
        guard let data else { return nil }
        var reader = JuteReader(data.rawSpan)
        guard let leader = try? reader.readInt64() else { return nil }
        self.leader = ServerID(leader)
    }

    var bytes: [UInt8] {
        var writer = JuteWriter(capacity: Activation.size)
        writer.writeInt64(leader.rawValue)
        return writer.copyBytes()
    }
}
