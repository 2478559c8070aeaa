import AviaryJute
package import AviaryRecords

// Calls from the replica while it serves clients.

extension QuorumPeer {
    /// Whether the leader of this learner accepts the extended writes of ClickHouse Keeper.
    package var leaderResolvesExtendedWrites: Bool { context.leaderResolvesExtendedWrites }

    /// The epoch of the last established leader, if it logs the moves of sessions; else nil.
    ///
    /// It is known before that leader's history is delivered.
    package var epochOfLoggedMoves: Epoch? { context.loggedMoves?.through }

    /// Returns whether connections that were last served in `epoch` can continue under that leader.
    package func continues(_ epoch: Epoch) -> Bool {
        context.loggedMoves?.continues(epoch) ?? false
    }

    /// Records the epoch of the connections that the replica holds; nil if it holds none.
    package mutating func holdConnections(of epoch: Epoch?) { context.heldEpoch = epoch }

    // MARK: While leading

    /// The zxid that the next proposal must have.
    ///
    /// The getter is `mutating` for the same reason as `nextDeadline`.
    package var nextZxid: Zxid {
        mutating get { leader?.nextZxid ?? .zero }
    }

    /// Returns the learner on a link; nil if it has gone.
    ///
    /// It is `mutating` for the same reason as `nextDeadline`.
    package mutating func learner(on link: LinkID) -> (server: ServerID, holdsConnections: Bool)? {
        leader?.learner(on: link)
    }

    /// Proposes the next transaction; its zxid must be `nextZxid`.
    ///
    /// Does nothing if this server does not lead; the effects then contain a `roleChanged`.
    package mutating func propose(_ proposal: Proposal, now: Int64) {
        context.now = now
        leader?.propose(proposal, &context)
        settle()
    }

    /// Gives up leadership, even with a quorum of followers; the next leader begins a new epoch.
    package mutating func endLeadership(_ reason: EndReason, now: Int64) {
        context.now = now
        leader?.end(reason)
        settle()
    }

    /// Steps down if this server leads without its disk, because a change of members must write files.
    package mutating func requireDisk(now: Int64) {
        guard let since = leader?.lag.since, now - since > context.syncTime,
            !context.isQuorum([settings.myID]), context.fires(.leaderNeedsDisk)
        else { return }
        endLeadership(.changeNeedsDisk, now: now)
    }

    /// Tells the other servers that this one begins or ends long work, and may be silent meanwhile.
    package mutating func announce(isBusy: Bool, now: Int64) {
        context.now = now
        leader?.announce(isBusy: isBusy, &context)
        learner?.announce(isBusy: isBusy, &context)
    }

    /// Lets the followers wait longer for a heartbeat, because sessions with many ephemerals can end.
    ///
    /// The leader deletes those in one step, before it could announce that work.
    package mutating func allowTime(forEphemerals count: Int) {
        let slack = FailoverTimes.slack(ephemerals: count)
        if leader != nil, slack == 0 || context.fires(.manyEphemerals) {
            leader?.signs.slack = slack
        }
    }

    /// Returns whether enough voters of `membership` follow this leader for the change to take
    /// effect at once.
    package func canActivate(_ membership: Membership) -> Bool {
        leader?.canActivate(membership, context) ?? false
    }

    /// Makes `server` the leader with the next proposal, which must change the configuration;
    /// returns false if `server` cannot lead.
    ///
    /// `keepsMembers`: whether the change has no other purpose. Then a leader with a slow disk resigns
    /// instead, because it would stop all writes while it saves the configuration.
    package mutating func handOver(to server: ServerID, keepsMembers: Bool = false, now: Int64)
        -> Bool
    {
        context.now = now
        guard leader?.canSucceed(server, context) ?? false else { return false }
        if keepsMembers, leader?.signs.haveBegun == true, context.health.disk.isSlow(now: now),
            context.fires(.slowDiskHandOver)
        {
            leader?.resign(for: server, &context)
            settle()
        } else {
            leader?.handOver(to: server, context)
        }
        return true
    }

    /// Answers `revalidateAsked`.
    package mutating func answerRevalidate(
        _ link: LinkID, _ session: SessionID, isValid: Bool
    ) {
        leader?.answerRevalidate(link, session, isValid: isValid, &context)
    }

    /// Answers a sync once everything proposed so far is committed, and a quorum has confirmed that
    /// this server still leads.
    ///
    /// `link`: the learner that has forwarded the sync; nil for a client of this server, which gets
    /// the effect `syncCompleted`.
    package mutating func answerSync(_ link: LinkID?) {
        leader?.answerSync(link, &context)
    }

    // MARK: While following or observing

    /// Forwards a client's write or sync to the leader; does nothing if there is no leader.
    package mutating func forward(_ request: ForwardedRequest) {
        learner?.forward(request, &context)
    }

    /// Records that a client was active; the next ping tells the leader.
    package mutating func touch(_ session: SessionID, timeout: Int32) {
        learner?.touch(session, timeout: timeout)
    }

    /// Tells the leader of the active clients now, before all later requests.
    package mutating func reportTouches() { learner?.reportTouches(&context) }

    /// Asks for the proof that a leader with a quorum has all touches so far; also while leading.
    package mutating func confirmTouches() {
        if leader?.isEstablished == true { leader?.afterProof(.touchesConfirmed, nil, &context) }
        reportTouches()
        revalidate(.none, timeout: 0)
    }

    /// Asks the leader whether a session may move to this server.
    package mutating func revalidate(_ session: SessionID, timeout: Int32) {
        learner?.revalidate(session, timeout: timeout, &context)
    }

    /// Handles the committed end of a session.
    package mutating func sessionEnded(_ session: SessionID) {
        learner?.clients.places.ended(session)
    }

    /// Changes `QuorumSettings.leaderTimeout`.
    ///
    /// The other servers rely on heartbeats that have begun, so these only become rare. Heartbeats that
    /// were off begin with the next leader.
    package mutating func change(leaderTimeout: Int64) {
        guard leaderTimeout != context.settings.leaderTimeout else { return }
        let knewSigns = context.knowsSigns
        context.settings.leaderTimeout = leaderTimeout
        if knewSigns, !context.knowsSigns { context.settings.leaderTimeout = context.syncTime - 1 }
        // Without a watch, a learner cannot take back an announcement.
        learner?.announce(isBusy: false, &context)
        learner?.watch = nil
    }

    // MARK: State

    /// The zxid of the last proposal in the log, committed or not.
    package var lastLogged: Zxid { context.history.lastLogged }

    /// Whether this server takes part in an election now, and votes.
    package var isElecting: Bool { activity == .electing }

    /// The servers that are connected to this leader, whether they are synchronized or not.
    package var learnerIDs: [ServerID] { leader?.learners.map(\.server) ?? [] }

    /// The state for four letter words and metrics.
    package var status: QuorumStatus {
        var status = QuorumStatus(
            role: context.role, phase: phase, leader: nil,
            acceptedEpoch: context.history.acceptedEpoch,
            currentEpoch: context.history.currentEpoch, lastLogged: context.history.lastLogged,
            lastCommitted: context.history.delivered, syncedFollowers: 0,
            syncedNonVotingFollowers: 0, syncedObservers: 0, pendingLearners: 0,
            outstandingProposals: 0)
        if let learner {
            status.leader = learner.leader
            status.master = learner.master
            status.leaderHeard = learner.lastHeard
            status.leaderEnsemble = learner.leaderMark.flatMap { Founding.identity(in: $0.bytes) }
            status.syncedObservers = learner.observers?.learners.count(where: \.isSynchronized) ?? 0
        }
        guard let leader else { return status }
        status.leader = settings.myID
        status.pendingSyncs = leader.syncs.count
        status.outstandingProposals = leader.isEstablished ? context.history.tail.count : 0
        for learner in leader.learners {
            switch learner.kind {
            case _ where !learner.isSynchronized: status.pendingLearners += 1
            case .observer: status.syncedObservers += 1
            case .follower where context.committed.isVoter(learner.server):
                status.syncedFollowers += 1
            case .follower: status.syncedNonVotingFollowers += 1
            }
        }
        return status
    }

    private var phase: QuorumStatus.Phase {
        switch leader?.phase {
        case .discovering, .offering: return .discovery
        case .synchronizing: return .synchronization
        case .broadcasting: return .broadcast
        case .ended, nil: break
        }
        switch learner?.phase {
        case .dialing, .introduced: return .discovery
        case .promised, .receivingSnapshot, .loading, .synchronizing, .synchronized:
            return .synchronization
        case .serving: return .broadcast
        case .ended, nil: return .election
        }
    }
}
