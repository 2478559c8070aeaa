import AviaryRecords

// Liveness: the leader pings its learners and drops silent ones. It steps down if it loses its
// quorum, or if its own disk makes no progress and the others need it.

extension Leader {
    var nextDeadline: Int64? {
        if hasEnded { return nil }
        if let handOver { return min(nextPing, signDeadline, handOver.deadline) }
        if isEstablished { return min(nextPing, signDeadline) }
        return min(nextPing, phaseDeadline)
    }

    mutating func hitDeadline(_ context: inout PeerContext) {
        if !isEstablished, context.now >= phaseDeadline {
            end(.initLimitPassed)
            return
        }
        giveUpHandOver(&context)
        giveSignIfDue(&context)
        guard !hasEnded, context.now >= nextPing else { return }
        nextPing = context.now + context.times.ping
        dropSilentLearners(&context)
        if nextPingCounts, isEstablished, !isQuorum(fromPhase: .synchronized, context),
            context.fires(.lostQuorum)
        {
            end(.tooFewFollowers)
            return
        }
        if let since = lag.since, context.now - since > context.syncTime,
            !context.isQuorum([context.settings.myID]), !canLeadWithoutDisk(context),
            context.fires(.leaderNeedsDisk)
        {
            end(.logHangs)
            return
        }
        nextPingCounts.toggle()
        ping(&context) { $0.isForwarding }
    }

    /// Returns whether the followers commit alone, and no learner needs this server's log.
    ///
    /// To step down would then only drop this server's clients. But the unwritten log fills the memory.
    private func canLeadWithoutDisk(_ context: PeerContext) -> Bool {
        let followers = Set(learners.filter { $0.kind == .follower }.map(\.server))
        return signs.haveBegun && bytesSinceSync < 4 << 20
            && learners.allSatisfy { $0.phase == .serving } && context.isQuorum(followers)
            && context.fires(.leaderWithoutDisk)
    }

    /// Handles a link that a learner has closed.
    ///
    /// With heartbeats, the others may be electing already.
    mutating func learnerLeft(_ link: LinkID, _ context: inout PeerContext) {
        let hadQuorum = signs.haveBegun && isQuorum(fromPhase: .synchronized, context)
        closed(link, &context)
        guard hadQuorum, !isQuorum(fromPhase: .synchronized, context), context.fires(.followersLeft)
        else { return }
        end(.tooFewFollowers)
    }

    /// Closes the silent link of a voter that looks for a leader.
    ///
    /// Its own close can be stuck behind
    /// packets that do not arrive.
    mutating func dropIfSilent(_ server: ServerID, _ context: inout PeerContext) {
        guard signs.haveBegun,
            let learner = learners.first(where: { $0.server == server && $0.phase == .serving }),
            context.now - learner.lastHeard >= context.times.silentLink,
            context.fires(.stuckFollower)
        else { return }
        context.effects.add(.quorumClose(learner.link))
        learnerLeft(learner.link, &context)
        guard hasEnded else { return }
        context.health.note("its links got stuck, and its followers left it", now: context.now)
    }

    /// Handles a pause of this process, which is no silence of its learners.
    mutating func overslept(_ pause: Int64, now: Int64) {
        lag.delay(by: pause, now: now)
        for index in learners.indices { learners[index].overslept(pause, now: now) }
    }

    /// Returns whether this server and the followers in `phase` or a later one are a quorum.
    private func isQuorum(
        fromPhase phase: LearnerConnection.Phase, _ context: PeerContext
    ) -> Bool {
        var servers: Set<ServerID> = [context.settings.myID]
        for learner in learners where learner.phase >= phase && learner.kind == .follower {
            servers.insert(learner.server)
        }
        return context.isQuorum(servers)
    }
}
