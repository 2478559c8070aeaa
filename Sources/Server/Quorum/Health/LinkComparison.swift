import AviaryMutants
import AviaryRecords

// A leader whose links are slow cannot know whether the whole network is. So its followers time each
// other. If a majority of them is much faster, they suspect the leader as if it were silent.

/// The probes of a follower to the other voters; times are monotonic milliseconds.
struct LinkComparison {
    private static let interval: Int64 = 100
    /// How many probes in a row a majority must answer quickly.
    private static let winCountMin = 5

    /// The delay of the link to the leader.
    var delay: Int64
    private(set) var nextProbe: Int64
    private var sentAt: Int64
    private(set) var quick: Set<ServerID> = []
    private var winCount = 0

    init(delay: Int64, now: Int64) { (self.delay, nextProbe, sentAt) = (delay, now, now) }

    var isLeaderSlow: Bool { winCount >= LinkComparison.winCountMin }

    /// Ends a probe, and begins the next.
    ///
    /// A late timer shows that this server is slow itself.
    mutating func probe(hasMajority: Bool, now: Int64) {
        winCount = hasMajority && now - nextProbe <= limit ? winCount + 1 : 0
        (sentAt, nextProbe, quick) = (now, now + LinkComparison.interval, [])
    }

    mutating func answered(_ time: Int64, by server: ServerID, now: Int64) {
        guard time == sentAt && now - time <= limit || Mutant.slowNetworkElects.isOn else { return }
        quick.insert(server)
    }

    private var limit: Int64 { delay / 4 }
}

extension Learner {
    /// Handles the leader's verdict on this link.
    mutating func receivedDelay(_ packet: QuorumPacket, _ context: inout PeerContext) {
        let cause = packet.data?.first.flatMap(DelayCause.init)
        let (delay, isOfLeader) = (packet.zxid.rawValue, cause == .leader)
        // After a pause of this process, such reports are old, and come all at once.
        unheardSince = cause == .unheard ? unheardSince ?? context.now : nil
        isUnheard = context.now - (unheardSince ?? context.now) > 2 * context.settings.leaderTimeout
        if isUnheard {
            context.health.note("its packets did not reach the leader", now: context.now)
            return end("nothing that this server sends arrives there")
        }
        context.health.hasSlowLinks = delay > 0 && !isOfLeader
        guard delay > 0, isOfLeader, !Mutant.slowLeaderStays.isOn else {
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
