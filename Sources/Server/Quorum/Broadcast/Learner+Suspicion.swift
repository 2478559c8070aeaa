import AviaryMutants
import AviaryRecords

// Suspicion: a follower whose leader gives no more signs of life asks the other voters, and leaves
// it only if a majority hears nothing either. A single broken link or slow server ends no
// leadership. After a longer silence the follower leaves alone, and asks who leads. A server without a
// vote asks the voters, and leaves only for another leader.

/// What a learner knows about the silence of its leader.
struct LeaderWatch {
    /// This server's own impression.
    var own: SilenceWatch
    /// The voters that hear nothing either, with the time until which their word counts.
    var witnesses: [ServerID: Int64] = [:]
    /// Until this time, another voter may leave on this server's word, and must not be left alone.
    var boundUntil: Int64?
}

/// A leader that a majority has left.
struct LostLeader {
    var server: ServerID
    /// When its silence began.
    var since: Int64
}

extension Learner {
    /// Handles a sign of life: the answer proves to the leader that this server follows it.
    mutating func received(
        _ sign: SignOfLife, round: Zxid, _ context: inout PeerContext
    ) {
        if let link { context.effects.send(link, .ping, round) }
        guard sign.next > 0, context.knowsSigns else {
            watch = nil
            return
        }
        // The leader gives signs only while all voters know them. The next leader may be this
        // server, and it has not heard that from all of them.
        context.signReaders.formUnion(context.everyVoter)
        if watch == nil { watch = LeaderWatch(own: context.silenceWatch(promise: 0)) }
        heardLeader(promise: Int64(sign.next), &context)
    }

    /// Ends a silence; `promise` is the time within which the leader is heard again, or nil if its
    /// last promise still counts.
    mutating func heardLeader(promise: Int64?, _ context: inout PeerContext) {
        guard let silence = watch?.own.heard(promise: promise, now: context.now) else { return }
        if let end = watch?.boundUntil, context.now > end {
            watch?.boundUntil = nil
            if !isLeaderSlow { watch?.witnesses = [:] }
        }
        guard silence > 0 else { return }
        context.learn(silence: silence)
        if !isLeaderSlow { watch?.witnesses = [:] }
    }

    /// Counts the silence of the leader.
    ///
    /// Once it is too long, this server tells the other voters with every check.
    mutating func watchLeader(_ context: inout PeerContext) {
        guard case .serving(let epoch) = phase, let check = watch?.own.nextCheck,
            context.now >= check
        else { return }
        watch?.own.check(now: context.now)
        guard let silence = watch?.own.silence else { return }
        if silence >= context.silenceLimit() {
            suspicion = Suspicion(leader: leader, epoch: epoch)
            if context.has(.wordKept) { watch?.boundUntil = context.now + context.times.wordKept }
        }
        leaveIfMajorityAgrees(&context)
        // To leave alone must cost no connection, because the leader may be back in a moment.
        guard !hasEnded, context.settings.logsSessionMoves, context.loggedMoves?.canRejoin == true,
            silence >= context.times.cutOff(limit: context.silenceLimit()),
            context.fires(.cutOffFollower)
        else { return }
        context.health.lostContact(for: silence, now: context.now)
        end(.cutOff(silence: silence))
    }

    private var isLeaderSlow: Bool { comparison?.isLeaderSlow == true }

    /// Whether the leader is overdue, was suspected a moment ago, or is slow.
    private var heedsVotes: Bool {
        isLeaderSlow || watch.map { $0.own.silence > 0 || $0.boundUntil != nil } ?? false
    }

    /// Returns whether this server cannot tell others that its leader is there.
    func doubtsLeader(_ context: PeerContext) -> Bool {
        guard let watch else { return false }
        return leaderIsGone || watch.own.silence >= context.times.silentLink
    }

    /// Returns whether this server would leave its leader if a majority agreed.
    private func suspectsLeader(_ context: inout PeerContext) -> Bool {
        guard let watch else { return false }
        return watch.own.silence >= context.silenceLimit() || isLeaderSlow
    }

    /// Handles the suspicion of another voter.
    mutating func received(
        _ suspicion: Suspicion, from server: ServerID, _ context: inout PeerContext
    ) {
        guard case .serving(let epoch) = phase, let watch,
            suspicion == Suspicion(leader: leader, epoch: epoch), server != leader,
            context.everyVoter.contains(server)
        else { return }
        self.watch?.witnesses[server] = context.now + FailoverTimes.suspicion(step: watch.own.step)
        leaveIfMajorityAgrees(&context)
    }

    /// Handles the vote of another server while the leader is overdue here.
    ///
    /// A voter that looks for a leader has left this one, perhaps after a shorter limit. A server
    /// that leads a later epoch has replaced it.
    mutating func received(
        _ notification: Notification, from server: ServerID, _ context: inout PeerContext
    ) {
        guard case .serving(let epoch) = phase, server != leader, heedsVotes,
            context.everyVoter.contains(server)
        else { return }
        if notification.state == .looking {
            watch?.witnesses[server] = .max
            leaveIfMajorityAgrees(&context)
        } else if notification.state == .leading, notification.epoch > Int64(epoch.rawValue),
            context.fires(.laterEpoch)
        {
            end(.laterEpoch(server: server))
        }
    }

    /// Tells the leader that this server begins or ends long work.
    func announce(isBusy: Bool, _ context: inout PeerContext) {
        guard let link, isServing, watch != nil else { return }
        let sign = SignOfLife(next: isBusy ? Int32(clamping: context.syncTime) : 0)
        context.effects.send(link, QuorumPacket(.ping, zxid: .zero, data: sign.data))
    }

    /// Tells the leader that this server is busy while it writes the files of its members.
    ///
    /// `write` adds the effect that writes them.
    func announceFiles(_ context: inout PeerContext, write: (inout PeerContext) -> Void) {
        announce(isBusy: true, &context)
        context.effects.flush()
        write(&context)
        announce(isBusy: false, &context)
    }

    mutating func leaveIfMajorityAgrees(_ context: inout PeerContext) {
        guard let watch else { return }
        let now = context.now
        let looking = Set(watch.witnesses.filter { $0.value == .max }.keys)
        // A voter that is cut off looks all the time. One late heartbeat here must not count with it.
        let isOverdue = doubtsLeader(context) || isLeaderSlow || Mutant.lateHeartbeatElects.isOn
        if isOverdue || watch.boundUntil != nil,
            context.isQuorum(looking.union([context.settings.myID])),
            context.fires(isOverdue ? .votersLeft : .wordKept)
        {
            return end(.majorityLooks)
        }
        guard suspectsLeader(&context) else { return }
        let witnesses = watch.witnesses.filter { $0.value >= now }.keys
        guard context.isQuorum(Set(witnesses).union([context.settings.myID])),
            context.fires(isLeaderSlow ? .slowLeader : .silentLeader)
        else { return }
        if isLeaderSlow { return end(.majorityIsFaster) }
        context.lostLeader = LostLeader(server: leader, since: now - watch.own.silence)
        end(.majorityHearsNothing(silence: watch.own.silence))
    }
}

extension PeerContext {
    /// Handles a message of the election port, which may come from the lost leader.
    ///
    /// On a link that was open all the time, its process had only stopped for a moment. The next
    /// such pause should cause no election.
    mutating func heard(_ server: ServerID, isFirstOnLink: Bool) {
        guard let lost = lostLeader, lost.server == server else { return }
        lostLeader = nil
        let silence = now - lost.since
        guard !isFirstOnLink, silence < times.pauseMax, fires(.returningLeader) else { return }
        silences.add(min(silence, times.harmlessPauseMax), now: now)
    }

    /// Handles a silence that has ended without an election.
    ///
    /// If it was over the limit, no majority has shared it. Then it was an outage of this server's own
    /// link, and says nothing about the next silence of a leader.
    mutating func learn(silence: Int64) {
        if Mutant.ownSilenceLearned.isOn { return silences.add(silence, now: now) }
        guard silence < silenceLimit() else { return health.lostContact(for: silence, now: now) }
        let raisesLimit = times.silenceLimit(longestHarmless: silence) > times.silentLink
        if raisesLimit, !fires(.lateHeartbeat) { return }
        silences.add(min(silence, times.harmlessDelayMax), now: now)
    }
}
