import AviaryMutants
import AviaryRecords

/// What has happened since a server last served; times are monotonic milliseconds.
struct Outage {
    /// How long a failed leader lets the others elect without it.
    ///
    /// Each further failure doubles it.
    fileprivate static let headStart: Int64 = 500

    /// How long a server waits for the leader of the others, before it dials that leader again.
    fileprivate static let redialDelay: Int64 = 150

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

/// Whether the clients of a server without a leader should wait there.
package enum Prospect: Equatable, Sendable {
    /// No other server is known to do better.
    case open
    /// Since this time, other servers serve, or too few of them run.
    case poor(since: Int64)
    /// From this time on, the clients should go elsewhere.
    case hopeless(from: Int64, reason: String)
}

extension QuorumPeer {
    /// Records how the role has ended, before its machine is shut down.
    mutating func noteOutage() {
        let now = context.now
        context.outage.leftAt = now
        context.health.roleEnded()
        if learner?.isUnheard == true { context.outage.wasUnheard = true }
        if learner?.isCutOff == true { context.outage.cutOffAt = now }
        guard let leader, leader.succession == nil, context.knowsSigns, !context.outage.mustLead
        else { return }
        // A winner that gives up at once has only lost a race between votes.
        guard context.role != .looking || now - leader.electedAt >= Outage.headStart else { return }
        if leader.signs.haveBegun { context.outage.cutOffAt = now }
        guard !Mutant.failedLeaderStands.isOn else { return }
        context.outage.sitsOutUntil = now + Outage.headStart << min(context.outage.failureCount, 3)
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
                context.outage.redialAt = context.now + Outage.redialDelay
            }
            context.outage.othersServeSince = context.outage.othersServeSince ?? context.now
        } else if election.hearsQuorum(context) {
            context.outage.othersServeSince = nil
        }
        guard let since = context.outage.cutOffAt, !context.outage.hasHeardVoter else { return }
        context.outage.hasHeardVoter = true
        // The network is back, but TCP can wait for seconds before it repeats the votes on other links.
        guard context.now - since >= settings.leaderTimeout, election.decision == nil else {
            return
        }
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
        guard activity == .electing, election.decision == nil, !Mutant.stuckLinkKept.isOn,
            let leader = election.leaderOfOthers(context)
        else { return }
        mesh.reconnect(leader, &context)
    }

    /// Whether clients should wait while this server has no leader.
    ///
    /// The getter is `mutating` for the same reason as `nextDeadline`.
    package var prospect: Prospect {
        mutating get {
            let (outage, disk) = (context.outage, context.health.disk)
            if outage.wasUnheard {
                return .hopeless(
                    from: outage.leftAt, reason: "the leader does not hear this server")
            }
            // A new epoch takes several syncs, during which the server cannot release its clients.
            if disk.usual(now: context.now) >= 500 {
                return .hopeless(from: outage.leftAt, reason: "the disk of this server is slow")
            }
            if activity == .flushing, let since = disk.openSince {
                // After a pause of the process, the end of the sync may not be reported yet.
                let time = max(since + 1000, outage.leftAt + 50)
                return .hopeless(from: time, reason: "the disk of this server hangs")
            }
            if let since = outage.othersServeSince, !Mutant.cutOffServerHolds.isOn {
                guard activity == .electing else { return .poor(since: since) }
                return .hopeless(
                    from: max(since, outage.leftAt) + Outage.redialDelay
                        + max(400, settings.leaderTimeout),
                    reason: "this server cannot reach the leader of the others")
            }
            let reachable = Set(context.everyVoter).subtracting(election.unreachable)
            let isAlone = activity == .electing && !context.isQuorum(reachable)
            return isAlone ? .poor(since: outage.leftAt) : .open
        }
    }
}
