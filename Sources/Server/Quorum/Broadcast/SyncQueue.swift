import AviaryRecords

/// The syncs that a leader has not answered yet, and the rounds of pings that prove its leadership.
///
/// After a sync, a client must read every write that was acknowledged before the sync began. A
/// leader that was paused or cut off may have a successor without knowing it, and that successor
/// acknowledges writes too. So the leader answers a sync only when a quorum has answered a ping that
/// was sent after the sync came. All syncs that come during one round share the next.
///
/// The answer comes before the commit of any later proposal: learners answer the requests of a
/// client in their order, and expect the results in that order. Such a commit proves the leadership
/// too, because a quorum has logged a proposal that was made after the sync came.
struct SyncQueue {
    private struct Waiting {
        /// The proposal that must be committed first.
        let zxid: Zxid
        /// The round that proves the leadership.
        let round: Int64
        /// The learner that has forwarded the sync; nil for a client of the leader itself.
        let link: LinkID?
    }

    private var waiting: [Waiting] = []
    /// The questions about sessions, which wait only for their round.
    private var questions: [(effect: QuorumEffect, round: Int64, link: LinkID?)] = []
    /// The last round that was sent.
    private(set) var sent: Int64 = 0
    /// The round in progress that syncs wait for.
    private var current: Int64?

    var count: Int { waiting.count }
    var isEmpty: Bool { waiting.isEmpty && questions.isEmpty }

    /// Adds a sync, which waits for the commit of `zxid` and for the next round.
    mutating func add(_ zxid: Zxid, for link: LinkID?) {
        waiting.append(Waiting(zxid: zxid, round: sent + 1, link: link))
    }

    /// Adds an effect that waits for the next round.
    mutating func add(_ effect: QuorumEffect, for link: LinkID?) {
        questions.append((effect, sent + 1, link))
    }

    /// Returns the effects whose round a quorum has answered, in order.
    mutating func takeEffects(_ confirmed: Int64) -> [QuorumEffect] {
        let count = questions.prefix { $0.round <= confirmed }.count
        defer { questions.removeFirst(count) }
        return questions.prefix(count).map(\.effect)
    }

    /// Forgets the syncs and questions of a learner that is gone.
    mutating func remove(_ link: LinkID) {
        waiting.removeAll { $0.link == link }
        questions.removeAll { $0.link == link }
    }

    /// Whether syncs wait for a round that has not begun, and none is in progress.
    var needsRound: Bool {
        current == nil && max(waiting.last?.round ?? 0, questions.last?.round ?? 0) > sent
    }

    /// Begins a round; returns its number for the pings.
    mutating func beginRound() -> Int64 {
        sent += 1
        if !isEmpty { current = current ?? sent }
        return sent
    }

    /// Returns the syncs that came before a proposal, which is about to be committed.
    mutating func take(before zxid: Zxid) -> [LinkID?] {
        let count = waiting.prefix { $0.zxid < zxid }.count
        defer { waiting.removeFirst(count) }
        return waiting.prefix(count).map(\.link)
    }

    /// Returns the syncs that can be answered, in order.
    ///
    /// `confirmed`: the last round that a quorum has answered. `isCommitted`: whether a proposal is
    /// committed.
    mutating func takeAnswered(
        _ confirmed: Int64, _ isCommitted: (Zxid) -> Bool
    ) -> [LinkID?] {
        if let round = current, round <= confirmed { current = nil }
        let count = waiting.prefix { $0.round <= confirmed && isCommitted($0.zxid) }.count
        defer { waiting.removeFirst(count) }
        return waiting.prefix(count).map(\.link)
    }
}

extension Leader {
    /// Answers a sync when everything proposed by now is committed, and a quorum has confirmed that
    /// this server still leads.
    ///
    /// `link`: the learner that has forwarded the sync; nil for a client of this server.
    mutating func answerSync(_ link: LinkID?, _ context: inout PeerContext) {
        if let link {
            guard learners.contains(where: { $0.link == link && $0.isForwarding }) else { return }
        }
        syncs.add(lastProposed, for: link)
        answerSyncs(&context)
    }

    /// Answers the syncs that need not wait any longer, and begins the next round if one is needed.
    mutating func answerSyncs(_ context: inout PeerContext) {
        guard !syncs.isEmpty else { return }
        if syncs.needsRound { confirmLeadership(&context) }
        let firstOpen = context.history.tail.first?.zxid ?? Zxid(.max)
        let confirmed = confirmedRound(context)
        answer(syncs.takeAnswered(confirmed) { $0 < firstOpen }, &context)
        for effect in syncs.takeEffects(confirmed) { context.effects.addLocal(effect) }
        if syncs.needsRound { confirmLeadership(&context) }
    }

    /// Begins a round of pings.
    mutating func confirmLeadership(_ context: inout PeerContext) {
        ping(&context) { $0.phase == .serving && $0.kind == .follower }
    }

    /// Answers the syncs that came before a proposal, which is about to be committed.
    mutating func answerSyncs(before zxid: Zxid, _ context: inout PeerContext) {
        if !syncs.isEmpty { answer(syncs.take(before: zxid), &context) }
    }

    private func answer(_ links: [LinkID?], _ context: inout PeerContext) {
        for link in links {
            if let link {
                context.effects.send(link, .sync, .zero)
            } else {
                context.effects.addLocal(.syncCompleted)
            }
        }
    }

    /// Sends a ping to some learners.
    ///
    /// Learners return the zxid of a ping, which has no other use. It holds the number of the round.
    mutating func ping(
        _ context: inout PeerContext, _ data: [UInt8]? = nil,
        to isMeant: (LearnerConnection) -> Bool
    ) {
        let packet = QuorumPacket(.ping, zxid: Zxid(syncs.beginRound()), data: data).encoded
        for learner in learners where isMeant(learner) {
            context.effects.send(learner.link, packet)
        }
    }

    /// Returns the last round that this server and its followers have answered as a quorum.
    func confirmedRound(_ context: PeerContext) -> Int64 {
        var servers: Set<ServerID> = [context.settings.myID]
        if context.isQuorum(servers) { return .max }
        let followers = learners.filter { $0.phase == .serving && $0.kind == .follower }
        for follower in followers.sorted(by: { $0.answeredRound > $1.answeredRound }) {
            servers.insert(follower.server)
            if context.isQuorum(servers) { return follower.answeredRound }
        }
        return 0
    }
}
