import AviaryRecords

/// What has happened since a server last served; times are monotonic milliseconds.
struct Outage {
    /// When the last role has ended.
    fileprivate(set) var leftAt: Int64 = 0
    /// When this server lost contact while all voters knew heartbeats; nil if it did not.
    fileprivate(set) var cutOffAt: Int64?
    /// Until this time the server is no candidate, unless the others cannot elect without it.
    fileprivate(set) var sitsOutUntil = Int64.min
    /// Whether an administrator has replaced the database, which only this server has.
    var mustLead = false
    fileprivate(set) var failureCount = 0
    /// Whether the leader did not hear this server.
    ///
    /// On a new link, the same write could get stuck again.
    fileprivate var wasUnheard = false
    fileprivate var hasHeardVoter = false
    /// Since when the other voters are known to have a leader.
    fileprivate var othersServeSince: Int64?
    /// That leader, and when to replace the link to it.
    fileprivate var awaitedLeader: ServerID?
    fileprivate(set) var redialAt: Int64?

    /// Handles the offer of a leader's epoch.
    ///
    /// If this server was cut off, it is probably the one that fails to catch up now.
    mutating func foundLeader(now: Int64) {
        if cutOffAt != nil { othersServeSince = othersServeSince ?? now }
    }
}

extension QuorumPeer {
    /// Records how the role has ended, before its machine is shut down.
    mutating func noteOutage() {
        let now = context.now
        context.outage.leftAt = now
        context.health.roleEnded()
        if case .ended(.unheard) = learner?.phase { context.outage.wasUnheard = true }
        if case .ended(.cutOff) = learner?.phase { context.outage.cutOffAt = now }
        guard let leader, leader.succession == nil, context.knowsSigns, !context.outage.mustLead
        else { return }
        guard context.role != .looking || now - leader.electedAt >= FailoverTimes.lostRace else {
            return
        }
        if leader.signs.haveBegun { context.outage.cutOffAt = now }
        guard context.fires(.failedLeaderSitsOut) else { return }
        context.outage.sitsOutUntil =
            now + FailoverTimes.sitOut(failures: context.outage.failureCount)
        context.outage.failureCount += 1
    }

    /// Handles a notification that the election has just counted.
    mutating func noteContact(with server: ServerID) {
        guard activity == .electing, context.everyVoter.contains(server) else { return }
        if let leader = election.leaderOfOthers(context) {
            // A server can leave on the word of the others, before it has noticed the outage itself.
            let isUrgent = context.outage.cutOffAt != nil || context.heldEpoch != nil
            if isUrgent, context.outage.awaitedLeader != leader {
                context.outage.awaitedLeader = leader
                context.outage.redialAt = context.now + FailoverTimes.leaderRedial
            }
            context.outage.othersServeSince = context.outage.othersServeSince ?? context.now
        } else if election.hearsQuorum(context) {
            context.outage.othersServeSince = nil
        }
        guard let since = context.outage.cutOffAt, !context.outage.hasHeardVoter else { return }
        context.outage.hasHeardVoter = true
        // The network is back, but TCP can wait for seconds before it repeats the votes on other links.
        guard context.now - since >= context.times.stuckVote, election.decision == nil,
            context.fires(.votersRedialed)
        else { return }
        for voter in context.everyVoter where voter != server && voter != settings.myID {
            mesh.reconnect(voter, &context)
        }
    }

    /// Replaces the link to a leader that only the others hear.
    ///
    /// After an outage, TCP may repeat its vote only when this server has released its clients.
    mutating func redialLeaderIfDue() {
        guard let time = context.outage.redialAt, context.now >= time else { return }
        context.outage.redialAt = nil
        guard activity == .electing, election.decision == nil,
            let leader = election.leaderOfOthers(context), context.fires(.leaderRedialed)
        else { return }
        mesh.reconnect(leader, &context)
    }

    /// Whether clients should wait while this server has no leader.
    ///
    /// The getter is `mutating` for the same reason as `nextDeadline`.
    package var prospect: Prospect {
        mutating get {
            let (outage, disk) = (context.outage, context.health.disk)
            if outage.wasUnheard, context.has(.unheardServer) {
                return .hopeless(from: outage.leftAt, .unheardServer, .leaderDoesNotHear)
            }
            // During the syncs of a new epoch, the server could not release its clients.
            if disk.usual(now: context.now) >= FailoverTimes.syncTooSlowToJoin,
                context.has(.slowDisk)
            {
                return .hopeless(from: outage.leftAt, .slowDisk, .diskSlow)
            }
            if activity == .flushing, let since = disk.openSince, context.has(.hungDisk) {
                let time = max(
                    since + FailoverTimes.hungSync, outage.leftAt + FailoverTimes.syncReport)
                return .hopeless(from: time, .hungDisk, .diskHangs)
            }
            if let since = outage.othersServeSince {
                if activity == .electing, context.has(.unreachableLeader) {
                    let time = max(since, outage.leftAt) + context.times.unreachableLeader
                    return .hopeless(from: time, .unreachableLeader, .leaderUnreachable)
                }
                if context.has(.slowCatchUp) { return .poor(since: since, .slowCatchUp) }
            }
            let reachable = Set(context.everyVoter).subtracting(election.unreachable)
            let isAlone = activity == .electing && !context.isQuorum(reachable)
            return isAlone && context.has(.noMajority)
                ? .poor(since: outage.leftAt, .noMajority) : .open
        }
    }
}
