import AviaryMutants
import AviaryRecords

// A leader whose links are slow cannot know whether the whole network is. So its followers time each
// other. If a majority of them is much faster, they suspect the leader as if it were silent.

/// The probes of a follower to the other voters; times are monotonic milliseconds.
struct LinkComparison {
    /// The delay of the link to the leader.
    var delay: Int64
    private(set) var nextProbe: Int64
    private var sentAt: Int64
    private(set) var quick: Set<ServerID> = []
    private var winCount = 0

    init(delay: Int64, now: Int64) { (self.delay, nextProbe, sentAt) = (delay, now, now) }

    var isLeaderSlow: Bool { winCount >= FailoverTimes.probeCount }

    /// Ends a probe, and begins the next.
    ///
    /// A late timer shows that this server is slow itself.
    mutating func probe(hasMajority: Bool, now: Int64) {
        winCount = hasMajority && now - nextProbe <= limit ? winCount + 1 : 0
        (sentAt, nextProbe, quick) = (now, now + FailoverTimes.probe, [])
    }

    mutating func answered(_ time: Int64, by server: ServerID, now: Int64) {
        guard time == sentAt && now - time <= limit || Mutant.slowNetworkElects.isOn else { return }
        quick.insert(server)
    }

    private var limit: Int64 { FailoverTimes.quickProbe(leaderDelay: delay) }
}

extension Learner {
    /// Handles the leader's verdict on this link.
    mutating func receivedDelay(_ packet: QuorumPacket, _ context: inout PeerContext) {
        let cause = packet.data?.first.flatMap(DelayCause.init)
        let (delay, isOfLeader) = (packet.zxid.rawValue, cause == .leader)
        // After a pause of this process, such reports are old, and come all at once.
        unheardSince = cause == .unheard ? unheardSince ?? context.now : nil
        if let unheardSince, context.now - unheardSince > context.times.unheardReports,
            context.fires(.unheardFollower)
        {
            context.health.note("its packets did not reach the leader", now: context.now)
            return end(.unheard)
        }
        context.health.hasSlowLinks = delay > 0 && !isOfLeader
        guard delay > 0, isOfLeader, context.has(.slowLeader) else {
            if comparison.take() != nil { watch?.witnesses = [:] }
            return
        }
        comparison = comparison ?? LinkComparison(delay: delay, now: context.now)
        comparison?.delay = delay
    }
}

extension QuorumPeer {
    /// Judges the last probe, and sends the next, if it is due.
    mutating func compareLinks() {
        guard let comparison = learner?.comparison, context.now >= comparison.nextProbe,
            case .serving(let epoch) = learner?.phase, let leader = learner?.leader
        else { return }
        let hasMajority = context.isQuorum(comparison.quick.union([settings.myID]))
        learner?.comparison?.probe(hasMajority: hasMajority, now: context.now)
        tellVoters(.probe(time: context.now), except: leader)
        guard learner?.comparison?.isLeaderSlow == true else { return }
        learner?.suspicion = Suspicion(leader: leader, epoch: epoch)
        learner?.leaveIfMajorityAgrees(&context)
    }
}
