import AviaryRecords

/// An elected server: it agrees on an epoch with a quorum, brings its learners to its own history,
/// and then orders all writes.
///
/// This file has the state and the handling of links. Discovery, synchronization, broadcast and
/// liveness have files of their own.
struct Leader: LearnerMaster {
    /// The stages of a leadership.
    ///
    /// Each needs a quorum within `initLimit` to reach the next.
    enum Phase: Equatable {
        /// Learners report the epochs that they have promised.
        case discovering(highest: Epoch)
        /// The leader has offered an epoch, and learners promise to follow no lower one.
        case offering(Epoch)
        /// Learners take over the leader's history.
        case synchronizing(Epoch)
        /// A quorum has the leader's history: the leader is established.
        case broadcasting(Epoch)
        case ended(EndReason)
    }

    var phase: Phase
    /// The connected learners, in the order of their links, which is the order of their arrival.
    var learners: [LearnerConnection] = []
    /// The servers that count towards the quorum for choosing the epoch, and then for promising it.
    var epochVoters: Set<ServerID> = []
    /// The last zxid of this epoch that was proposed.
    var lastProposed = Zxid.zero
    var syncs = SyncQueue()
    var signs = LifeSigns()
    var heartbeats = SentHeartbeats()
    /// The proposals that this server's own log does not hold durably yet.
    var lag = AcknowledgementLag()
    /// The size of the proposals since that log has last made progress.
    var bytesSinceSync = 0
    /// When the leadership ends if the present phase has not found its quorum.
    var phaseDeadline: Int64
    /// When to ping the learners next; this happens every half tick.
    var nextPing: Int64
    /// Whether the next ping also checks that the followers are a quorum.
    var nextPingCounts = false
    /// Servers for which reading the log has failed.
    ///
    /// They get a snapshot when they return.
    var snapshotReceivers: Set<ServerID> = []
    /// Whether ACKs have arrived that were not counted yet.
    var hasNewAcknowledgements = false
    /// The memory in which `committable` counts them.
    var tally: (marks: [(server: ServerID, zxid: Zxid)], servers: [ServerID]) = ([], [])
    /// The planned hand-over to another leader.
    var handOver: HandOver?
    /// Servers that were reported in the log for knowing a later configuration.
    var ahead: Set<ServerID> = []
    /// The most servers in `ahead`, because any program can claim to be a new server.
    static let aheadCountMax = 64
    /// The next leader, if a configuration change has ended this leadership.
    var succession: Succession?
    /// When this server was elected.
    let electedAt: Int64

    /// Begins a leadership: starts listening, and counts itself as the first voter.
    init(_ context: inout PeerContext) {
        self.phase = .discovering(highest: context.history.nextEpoch(at: context.now))
        self.phaseDeadline = context.now + context.initTime
        self.nextPing = context.now + context.times.ping
        self.electedAt = context.now
        context.effects.add(.quorumListen(true))
        epochVoters.insert(context.settings.myID)
        settleEpoch(&context)
    }

    /// The epoch; nil before it is chosen and after the end.
    var epoch: Epoch? {
        switch phase {
        case .discovering, .ended: nil
        case .offering(let epoch), .synchronizing(let epoch), .broadcasting(let epoch): epoch
        }
    }

    /// Whether a quorum has taken over the leader's history.
    var isEstablished: Bool {
        if case .broadcasting = phase { return true }
        return false
    }

    var hasEnded: Bool {
        if case .ended = phase { return true }
        return false
    }

    /// Ends the leadership.
    ///
    /// The peer then calls `shutDown`.
    mutating func end(_ reason: EndReason) {
        if !hasEnded { phase = .ended(reason) }
    }

    // MARK: Links

    mutating func learner(on link: LinkID) -> (server: ServerID, holdsConnections: Bool)? {
        for index in learners.indices where learners[index].link == link {
            return (learners[index].server, learners[index].holdsConnections)
        }
        return nil
    }

    mutating func handle(
        _ packet: QuorumPacket, from link: LinkID, _ context: inout PeerContext
    ) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        switch learners[index].phase {
        case .connected:
            receivedIntroduction(packet, at: index, &context)
        case .introduced:
            // A learner may send nothing before it knows the epoch.
            drop(link, &context)
        case .offered:
            receivedPromise(packet, at: index, &context)
        case .promised, .readingLog:
            drop(link, &context)
        case .synchronizing, .synchronized, .serving:
            receivedWhileForwarding(packet, at: index, &context)
        }
    }

    mutating func received(_ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext) {
        receivedPackets(link, bytes, &context)
        if !hasEnded { evaluateAcknowledgements(&context) }
    }

    mutating func lost(_ learner: LearnerConnection, _ context: inout PeerContext) {
        syncs.remove(learner.link)
    }

    /// Closes all links and stops listening; the peer then looks for a leader again.
    mutating func shutDown(_ context: inout PeerContext) {
        hangUp(&context)
        context.effects.add(.quorumListen(false))
    }
}
