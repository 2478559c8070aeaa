import AviaryJute
import AviaryMutants
import AviaryRecords

// Discovery: the leader finds an epoch that is higher than any that a quorum has promised.

extension Leader {
    /// Handles the first packet on a link: the learner's id and the epoch that it has promised.
    mutating func receivedIntroduction(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        guard let info = LearnerInfo(introducing: packet), !isStranger(info, packet, &context)
        else { return drop(link, &context) }
        guard isAcceptable(info, packet.zxid, context) else {
            noteLaterConfiguration(packet, &context)
            drop(link, &context)
            return
        }
        introduced(info, as: packet.kind == .observerInfo ? .observer : .follower, link, &context)
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        switch phase {
        case .discovering(let highest):
            // Count the promises of non-voters too: they would have to refuse a lower epoch.
            phase = .discovering(highest: max(highest, packet.zxid.epoch.next))
            epochVoters.insert(info.server)
            settleEpoch(&context)
        case .offering(let epoch), .synchronizing(let epoch), .broadcasting(let epoch):
            offer(epoch, at: index, &context)
            // A voter may have come back as a server that reads no signs.
            if signs.next != nil { giveSign(&context) }
        case .ended:
            break
        }
    }

    /// Handles the vote of a voter that looks for a leader while this leader still waits for its
    /// quorum.
    mutating func voterLooks(_ context: inout PeerContext) {
        guard case .discovering = phase, let patience = context.settings.epochPatience,
            context.now - (phaseDeadline - context.initTime) >= patience
        else { return }
        end(.newElection)
    }

    /// Warns, once per server and leadership, about a learner that is refused because it knows a
    /// later configuration.
    ///
    /// With `reconfigEnabled=false` the learner stays outside until the operator corrects its
    /// files, because no server then takes over a configuration from another.
    private mutating func noteLaterConfiguration(
        _ packet: QuorumPacket, _ context: inout PeerContext
    ) {
        guard let info = LearnerInfo(introducing: packet),
            info.configVersion > context.committed.version,
            ahead.count < Leader.aheadCountMax, ahead.insert(info.server).inserted
        else { return }
        func hex(_ version: Int64) -> String { String(UInt64(bitPattern: version), radix: 16) }
        let remedy =
            context.settings.reconfigEnabled
            ? "" : ". With reconfigEnabled=false all servers need the same member list"
        context.warn(
            "Server \(info.server) has configuration \(hex(info.configVersion)), later than"
                + " \(hex(context.committed.version)) on this leader, and cannot join\(remedy)")
    }

    /// Chooses the epoch once a quorum has introduced itself.
    ///
    /// The leader's own promise is durable before any learner hears of the epoch. Otherwise a
    /// restarted leader could offer the same epoch twice.
    mutating func settleEpoch(_ context: inout PeerContext) {
        guard case .discovering(let epoch) = phase,
            context.isQuorum(epochVoters)
        else { return }
        guard epoch > context.history.acceptedEpoch else {
            end(.noEpochLeft)
            return
        }
        context.history.accept(epoch)
        if !Mutant.promiseForgotten.isOn { context.effects.add(.persistAcceptedEpoch(epoch)) }
        context.proposeFounding()
        lastProposed = epoch.start
        phase = .offering(epoch)
        phaseDeadline = context.now + context.initTime
        epochVoters = []
        if context.history.hasDatabase {
            epochVoters.insert(context.settings.myID)
        }
        for index in learners.indices where learners[index].phase == .introduced {
            offer(epoch, at: index, &context)
        }
        promisesChanged(&context)
    }

    /// Handles ACKEPOCH: the learner promises to follow no lower epoch, and reports its history.
    mutating func receivedPromise(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        guard packet.kind == .ackEpoch, let current = Leader.currentEpoch(in: packet) else {
            drop(link, &context)
            return
        }
        learners[index].lastLogged = packet.zxid
        learners[index].phase = .promised
        learners[index].holdsConnections = packet.data?.suffix(4) == QuorumPacket.holdingMark[...]
        guard case .offering = phase else {
            synchronize(at: index, &context)
            return
        }
        // -1 means that the learner had already promised this epoch. It must not count twice.
        if let current {
            let ours = (context.history.currentEpoch, context.history.lastLogged)
            if (current, packet.zxid) > ours, !Mutant.olderHistoryLeads.isOn,
                !Mutant.epochsIgnored.isOn
            {
                // The learner has more history than this leader, so it must not be led. If a quorum
                // has more, this leader fails.
                drop(link, &context)
                return
            }
            if packet.zxid != .none { epochVoters.insert(learners[index].server) }
        }
        promisesChanged(&context)
    }

    /// Returns the epoch in an ACKEPOCH: the inner nil stands for -1, the outer nil for an
    /// unreadable packet.
    private static func currentEpoch(in packet: QuorumPacket) -> Epoch?? {
        guard let data = packet.data else { return nil }
        var reader = JuteReader(data.rawSpan)
        guard let value = try? reader.readInt32() else { return nil }
        return .some(value == -1 ? nil : Epoch(value))
    }

    /// Begins synchronization once a quorum has promised.
    ///
    /// From now on the leader's history is the history of the epoch.
    private mutating func promisesChanged(_ context: inout PeerContext) {
        guard case .offering(let epoch) = phase,
            context.isQuorum(epochVoters)
        else { return }
        let moves = LoggedMoves(
            leading: epoch, from: context.history.currentEpoch, known: context.loggedMoves)
        context.loggedMoves = context.settings.logsSessionMoves ? moves : nil
        context.history.enter(epoch)
        if !Mutant.epochForgotten.isOn { context.effects.add(.persistCurrentEpoch(epoch)) }
        proposeInitialMembership(epoch, &context)
        phase = .synchronizing(epoch)
        phaseDeadline = context.now + context.initTime
        for link in learners.filter({ $0.phase == .promised }).map(\.link) {
            guard let index = learners.firstIndex(where: { $0.link == link }) else { continue }
            synchronize(at: index, &context)
        }
        establishIfPossible(&context)
    }

    /// Proposes the first version of the configuration, if no leader has established one yet.
    private func proposeInitialMembership(_ epoch: Epoch, _ context: inout PeerContext) {
        guard context.committed.version == 0, context.lastSeen.version == 0 else { return }
        var first = context.committed
        first.version = epoch.start.rawValue
        context.propose(first)
    }
}
