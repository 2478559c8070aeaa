import AviaryMutants
import AviaryRecords

// Broadcast: the leader sends proposals in order, and commits them in order once a quorum has them
// on disk.

extension Leader {
    /// The zxid of the next proposal.
    var nextZxid: Zxid { lastProposed.next }

    mutating func propose(_ proposal: Proposal, _ context: inout PeerContext) {
        guard isEstablished else { return }
        precondition(proposal.zxid == nextZxid, "a proposal out of turn")
        precondition(proposal.zxid.counter != UInt32.max, "the counter runs over into the epoch")
        lastProposed = proposal.zxid
        // The text is readable: `Preparation` has read the membership text that it wrote.
        if let membership = proposal.membership {
            announceFiles(&context)
            context.propose(membership)
        }
        context.history.append(proposal)
        context.effects.append(proposal)
        lag.proposed(proposal.zxid, now: context.now)
        let packet = proposal.packet(.proposal)
        var shared: [UInt8] = []
        bytesSinceSync += packet.size
        for index in learners.indices
        where learners[index].isForwarding && learners[index].kind == .follower {
            context.effects.send(learners[index].link, packet, sharing: &shared)
            learners[index].proposed(proposal.zxid, now: context.now)
        }
    }

    /// Handles a packet of a learner that gets live proposals.
    mutating func receivedWhileForwarding(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        learners[index].figures.packetsReceived += 1
        if packet.kind == .ack {
            receivedAcknowledgement(packet.zxid, at: index, &context)
            return
        }
        // A learner sends anything but ACKs only when it serves clients.
        guard learners[index].phase == .serving else { return }
        switch packet.kind {
        case .ping:
            receivedPing(packet, at: index, &context)
        case .memory:
            guard let report = MemoryReport(data: packet.data) else { return }
            learners[index].memory = report
            context.memoryLimits[learners[index].server] = report.limit
        case .revalidate:
            receivedRevalidate(packet, at: index, &context)
        case .request:
            guard let request = try? ForwardedRequest(packet: packet) else {
                drop(learners[index].link, &context)
                return
            }
            learners[index].figures.requests += 1
            context.effects.addLocal(.forwarded(learners[index].link, request))
        default:
            // Ignore unknown packets of newer servers.
            break
        }
    }

    private mutating func receivedAcknowledgement(
        _ zxid: Zxid, at index: Int, _ context: inout PeerContext
    ) {
        if zxid.isEpochStart {
            guard zxid == epoch?.start else { return }
            receivedNewLeaderAcknowledgement(at: index, &context)
            return
        }
        // Older servers also acknowledge proposals before NEWLEADER, and proposals that were
        // committed long ago. Both are harmless. Ignore ACKs of zxids that were never proposed.
        guard zxid.epoch == epoch, zxid <= lastProposed else { return }
        learners[index].acknowledged(through: zxid)
        hasNewAcknowledgements = true
    }

    /// Counts the leader's own acknowledgement: its log is durable up to a new position.
    mutating func logged(_ context: inout PeerContext) {
        lag.acknowledged(context.history.durable)
        bytesSinceSync = 0
        hasNewAcknowledgements = true
        evaluateAcknowledgements(&context)
    }

    /// Commits all proposals that a quorum has on disk.
    mutating func evaluateAcknowledgements(_ context: inout PeerContext) {
        guard hasNewAcknowledgements else { return }
        hasNewAcknowledgements = false
        // A committed configuration change changes the quorum for the proposals after it.
        while isEstablished, let zxid = held(committable(context), context) {
            commit(through: zxid, &context)
        }
    }

    /// Returns the last zxid that a quorum of the governing configurations has on disk; nil if
    /// nothing new can be committed.
    private mutating func committable(_ context: PeerContext) -> Zxid? {
        guard let first = context.history.tail.first?.zxid else { return nil }
        let own =
            Mutant.leaderCountsUnsynced.isOn ? context.history.lastLogged : context.history.durable
        var (marks, servers) = exchange(&tally, with: ([], []))
        defer { tally = (marks, servers) }
        marks.removeAll(keepingCapacity: true)
        servers.removeAll(keepingCapacity: true)
        marks.append((context.settings.myID, own))
        for index in learners.indices
        where learners[index].isForwarding && learners[index].kind == .follower {
            marks.append((learners[index].server, learners[index].acknowledged))
        }
        // Find the largest mark such that the servers at or above it are a quorum.
        marks.sort { $0.zxid > $1.zxid }
        var beforeChange: Zxid?
        for mark in marks {
            guard mark.zxid >= first else { break }
            servers.append(mark.server)
            if context.isQuorum(servers) {
                return beforeChange.map { max($0, mark.zxid) } ?? mark.zxid
            }
            // Proposals before a configuration change need only a quorum of the present
            // configuration.
            if beforeChange == nil, let change = context.pendingChange,
                context.isQuorum(servers, of: context.committed)
            {
                beforeChange = min(mark.zxid, Zxid(change.rawValue - 1))
            }
        }
        return beforeChange.flatMap { $0 >= first ? $0 : nil }
    }

    /// Commits proposals up to `zxid`, but stops after a configuration change.
    private mutating func commit(through zxid: Zxid, _ context: inout PeerContext) {
        while let first = context.history.tail.first, first.zxid <= zxid {
            answerSyncs(before: first.zxid, &context)
            guard let proposal = context.history.deliverFirst() else { return }
            if proposal.zxid == context.pendingChange {
                commitChange(proposal, &context)
                return
            }
            context.effects.addLocal(.deliver(proposal))
            var inform: [UInt8] = []
            for index in learners.indices where learners[index].isForwarding {
                let link = learners[index].link
                switch learners[index].kind {
                case .follower:
                    context.effects.send(link, .commit, proposal.zxid)
                case .observer:
                    learners[index].figures.packetsSent += 1
                    learners[index].figures.lastZxid = proposal.zxid
                    context.effects.send(link, proposal.packet(.inform), sharing: &inform)
                }
            }
        }
        answerSyncs(&context)
    }

    // MARK: Sessions

    private mutating func receivedPing(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        if let sign = SignOfLife(data: packet.data) {
            return learner(at: index, isBusy: sign.next > 0, context)
        }
        guard let touches = packet.touches else { return drop(learners[index].link, &context) }
        let round = min(packet.zxid.rawValue, syncs.sent)
        measureLink(at: index, round: round, &context)
        learners[index].answeredRound = max(learners[index].answeredRound, round)
        if !touches.isEmpty {
            context.effects.addLocal(.sessionsTouched(learners[index].link, touches))
        }
        majorityAnswered(confirmedRound(context), &context)
        answerSyncs(&context)
    }
}
