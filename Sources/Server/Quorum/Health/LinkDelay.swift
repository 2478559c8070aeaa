import AviaryRecords

// The leader times the answers to its heartbeats. A link is slow if most answers take much longer than
// they once did. So a link that was always long is not slow.

/// The delay of the link to one voter, in milliseconds.
struct LinkDelay {
    /// The shortest round trip.
    private(set) var usual: Int64?
    /// The delay of the last late heartbeat.
    private(set) var delay: Int64 = 0
    private var lateCount = 0
    private var slowSince: Int64?

    init(usual: Int64? = nil) { self.usual = usual }

    var isSlow: Bool { slowSince != nil }

    mutating func measured(_ roundTrip: Int64) { usual = min(usual ?? roundTrip, roundTrip) }

    /// Counts a heartbeat, at which the oldest open one has waited for `delay`.
    mutating func count(delay: Int64, interval: Int64, now: Int64) {
        guard let usual else { return }
        let isLate = delay >= usual + FailoverTimes.lateHeartbeat(interval: interval)
        if isLate { self.delay = delay }
        lateCount = min(FailoverTimes.lateHeartbeatCount, max(0, lateCount + (isLate ? 1 : -1)))
        if lateCount == FailoverTimes.lateHeartbeatCount { slowSince = slowSince ?? now }
        if lateCount <= FailoverTimes.lateHeartbeatCount / 2 { slowSince = nil }
        if now - (slowSince ?? now) > FailoverTimes.delayMemory { self = LinkDelay() }
    }
}

/// The data of the packet with which a leader reports a slow link.
enum DelayCause: UInt8 {
    case follower
    /// The leader's fast links are no majority.
    case leader
    /// Nothing at all arrives from the follower.
    case unheard
}

/// The last heartbeats of a leader.
struct SentHeartbeats {
    private var sent: [(round: Int64, time: Int64)] = []

    mutating func add(round: Int64, now: Int64) {
        if sent.count == 32 { sent.removeFirst() }
        sent.append((round, now))
    }

    func time(of round: Int64) -> Int64? { sent.last { $0.round == round }?.time }

    func count(after round: Int64) -> Int { sent.count { $0.round > round } }
}

extension Leader {
    /// Handles the answer to a round of pings.
    func measureLink(at index: Int, round: Int64, _ context: inout PeerContext) {
        let server = learners[index].server
        guard round > learners[index].answeredRound, let time = heartbeats.time(of: round),
            context.committed.isVoter(server)
        else { return }
        context.health.links[server, default: LinkDelay()].measured(context.now - time)
    }

    /// Counts the open heartbeats of each follower, and tells those whose links are slow.
    ///
    /// It counts heartbeats and not time, so a pause of this server makes no link slow.
    func judgeLinks(_ context: inout PeerContext) {
        guard signs.haveBegun, let interval = context.signInterval, !isLoaded(context) else {
            return
        }
        var fast: Set<ServerID> = [context.settings.myID]
        var verdicts: [(link: LinkID, delay: Int64, isUnheard: Bool)] = []
        for learner in learners
        where learner.kind == .follower && learner.phase == .serving
            && context.readsSigns(learner.server)
        {
            var link = context.health.links[learner.server] ?? LinkDelay()
            let wasSlow = link.isSlow
            let open = Int64(heartbeats.count(after: learner.answeredRound))
            link.count(delay: open * interval, interval: interval, now: context.now)
            context.health.links[learner.server]? = link
            if !link.isSlow { fast.insert(learner.server) }
            if link.isSlow || wasSlow {
                let isUnheard = context.now - learner.lastHeard >= context.times.unheard
                verdicts.append((learner.link, link.isSlow ? link.delay : 0, isUnheard))
            }
        }
        // One slow link does not show at which end the fault is.
        let isOwn = verdicts.count { $0.delay > 0 } > 1 && !context.isQuorum(fast)
        context.health.hasSlowLinks = isOwn
        for (link, delay, isUnheard) in verdicts {
            let cause: DelayCause = isOwn ? .leader : isUnheard ? .unheard : .follower
            context.effects.send(
                link, QuorumPacket(.delay, zxid: Zxid(delay), data: [cause.rawValue]))
        }
    }
}
