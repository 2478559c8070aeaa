import AviaryMutants
import AviaryRecords

// A leader is established when a quorum has its history on disk.

extension Leader {
    /// Handles the ACK of NEWLEADER: the learner has the leader's history on disk.
    mutating func receivedNewLeaderAcknowledgement(
        at index: Int, _ context: inout PeerContext
    ) {
        // A learner sends a second ACK after UPTODATE; ignore it.
        guard learners[index].phase == .synchronizing else { return }
        learners[index].phase = .synchronized
        if isEstablished {
            welcome(at: index, &context)
            signs.next = context.now
            // The round in progress may have asked a follower that is gone.
            if !syncs.isEmpty { confirmLeadership(&context) }
        } else {
            establishIfPossible(&context)
        }
    }

    /// Establishes the leader once a quorum, including the leader, has its history on disk.
    ///
    /// Observers count too if the next configuration makes them voters.
    mutating func establishIfPossible(_ context: inout PeerContext) {
        guard case .synchronizing(let epoch) = phase else { return }
        var servers: Set<ServerID> = [context.settings.myID]
        for learner in learners where learner.isSynchronized {
            servers.insert(learner.server)
        }
        guard context.isQuorum(servers) || Mutant.establishedAlone.isOn else { return }
        phase = .broadcasting(epoch)
        // All proposals that were in the leader's log are committed now, including those of earlier
        // leaders.
        while let proposal = context.history.deliverFirst() {
            context.effects.addLocal(.deliver(proposal))
        }
        // A configuration from that log is in force too, because a quorum of it has the history.
        let place = context.quorumEndpoints(of: context.settings.myID)
        context.activate(context.lastSeen)
        guard context.committed.isVoter(context.settings.myID),
            context.quorumEndpoints(of: context.settings.myID) == place
        else {
            end(.ownAddressChanged)
            return
        }
        context.change(to: .leading(epoch))
        for index in learners.indices where learners[index].phase == .synchronized {
            welcome(at: index, &context)
        }
        signs.next = context.now
    }
}
