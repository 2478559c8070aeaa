import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration

// Synchronization: from the leader's first order to UPTODATE. The safety of the whole protocol
// depends on the order of steps at NEWLEADER: first the history must be on disk, then the epoch,
// and then the ACK may be sent.

extension Learner {
    /// Handles the leader's order after the promise: keep everything, cut the log, or load a
    /// snapshot.
    mutating func receivedOrder(
        _ packet: QuorumPacket, _ epoch: Epoch, _ context: inout PeerContext
    ) {
        guard packet.kind == .snapshot || wholeDatabaseWanted != epoch else {
            end(.violation(.noSnapshot))
            return
        }
        guard compareHistories(before: packet, epoch, &context) else { return }
        switch packet.kind {
        case .diff:
            guard context.history.hasDatabase else {
                end(.violation(.differenceToNothing))
                return
            }
            if Mutant.formerTailForgotten.isOn {
                while context.history.deliverFirst() != nil {}
            }
            context.note("Getting a diff from the leader, up to \(packet.zxid)")
            phase = .synchronizing(epoch)
        case .truncate:
            guard packet.zxid >= .zero, packet.zxid <= context.history.lastLogged else {
                end(.violation(.truncationBeyondLog))
                return
            }
            phase = .synchronizing(epoch)
            if Mutant.truncationIgnored.isOn { return }
            truncationTarget = packet.zxid
            truncateIfAgreed(epoch, &context)
        case .snapshot:
            guard packet.zxid >= .zero else {
                end(.violation(.invalidSnapshotZxid))
                return
            }
            context.note("Getting a snapshot from leader, at \(packet.zxid)")
            phase = .receivingSnapshot(epoch)
            snapshot = SnapshotStream(zxid: packet.zxid)
        default:
            end(.violation(.noOrder))
        }
    }

    // MARK: The database changes

    /// Cuts the log where the leader wants, once the leader has shown that it has the same history.
    ///
    /// Until then the disk stays as it is. So a server that restarts, or loses this link,
    /// compares the same history again.
    private mutating func truncateIfAgreed(_ epoch: Epoch, _ context: inout PeerContext) {
        guard let target = truncationTarget, !hasEnded,
            !divergesSoFar(epoch, context) || Mutant.cutBeforeComparison.isOn
        else { return }
        context.warn(
            "Truncating log to get in sync with the leader: removing transactions"
                + " after \(target), up to \(context.history.lastLogged), which it does"
                + " not have")
        phase = .loading(epoch)
        context.effects.add(.truncateLog(to: target))
    }

    /// Adds the received bytes to the snapshot; returns false when more are needed.
    mutating func receiveSnapshot(_ epoch: Epoch, _ context: inout PeerContext) -> Bool {
        guard stream.count > 0, snapshot != nil else { return false }
        do {
            guard
                let rest = try snapshot?.append(
                    stream.takeAll(), sizeMax: context.settings.snapshotSizeMax)
            else {
                if let part = snapshot?.takePart(of: context.settings.snapshotPartSize) {
                    context.effects.add(.loadSnapshotPart(part))
                    mustSaveSnapshot = true
                }
                return false
            }
            stream.append(rest.rawSpan)
        } catch {
            end(.violation(.unreadableSnapshot))
            return false
        }
        guard let complete = snapshot else { return false }
        phase = .loading(epoch)
        context.effects.add(.loadSnapshot(complete.takeBytes(), zxid: complete.zxid))
        // Until the snapshot is saved, memory differs from the disk.
        mustSaveSnapshot = true
        return true
    }

    mutating func snapshotLoaded(_ succeeded: Bool, _ context: inout PeerContext) {
        guard case .loading(let epoch) = phase, let zxid = snapshot?.zxid else { return }
        snapshot = nil
        guard succeeded else {
            endAndRest(.violation(.emptySnapshot), &context)
            return
        }
        context.history.replace(at: zxid, marks: histories?.leader.marks)
        lastHeard = context.now
        phase = .synchronizing(epoch)
        process(&context)
    }

    /// Continues after the log was cut; `context.history` is what the disk holds now.
    mutating func truncated(_ context: inout PeerContext) {
        guard case .loading(let epoch) = phase, let target = truncationTarget else { return }
        truncationTarget = nil
        guard context.history.lastLogged == target else {
            end(.violation(.truncationMissed(target: target, last: context.history.lastLogged)))
            return
        }
        lastHeard = context.now
        phase = .synchronizing(epoch)
        process(&context)
    }

    /// Asks the same leader for its whole database, because the log cannot be cut where the leader
    /// wants.
    ///
    /// Either no snapshot is old enough, or the log never held that transaction. The disk does not
    /// change before the leader's database is saved, so until then this server votes with its old
    /// history. It dials again without an election, because the leader may need this server for its
    /// quorum.
    mutating func truncationRefused(_ context: inout PeerContext) {
        guard case .loading(let epoch) = phase, let target = truncationTarget else { return }
        truncationTarget = nil
        wholeDatabaseWanted = epoch
        context.warn(
            "This server cannot truncate its log to \(target), as the leader wants. It asks for the"
                + " leader's whole database instead. Its own later transactions, up to"
                + " \(context.history.lastLogged), are not in the leader's history. They stay on"
                + " disk until that database is saved, and are then set aside")
        redial(&context)
    }

    // MARK: Up to NEWLEADER

    /// Handles the history: proposals, and the commits of some of them.
    mutating func receivedHistory(
        _ packet: QuorumPacket, _ epoch: Epoch, _ context: inout PeerContext
    ) {
        if packet.kind == .newLeader {
            receivedNewLeader(packet, epoch, &context)
        } else {
            receivedProposalOrCommit(packet, &context)
            guard truncationTarget == nil else { return truncateIfAgreed(epoch, &context) }
            if pending.byteCount > context.settings.pendingSizeMax { applyEarly(&context) }
        }
    }

    /// Applies the history so far, because it is too large to wait in memory.
    ///
    /// It may not be committed. But this server is then as after a crash at NEWLEADER and a new start.
    private mutating func applyEarly(_ context: inout PeerContext) {
        guard !hasEnded, pending.committedCount > 0 else { return }
        guard !mustSaveSnapshot else { return completeSnapshot(&context) }
        var flushedAt = pending.byteCount
        while let proposal = pending.popCommitted() {
            if let membership = proposal.membership { context.propose(membership) }
            append(proposal, &context)
            // The log copies what it has not written yet.
            guard flushedAt - pending.byteCount > 2 << 20 else { continue }
            flushedAt = pending.byteCount
            context.effects.add(.flushLog)
        }
        context.effects.add(.flushLog)
        context.history.becameDurable(through: context.history.lastLogged)
        var logged: [Proposal] = []
        while let proposal = context.history.deliverFirst() { logged.append(proposal) }
        context.effects.add(.extendSnapshot(logged))
    }

    /// Handles NEWLEADER: first everything that the leader had committed goes to disk, then the
    /// epoch, and then the ACK is sent.
    ///
    /// A server that has the epoch on disk without the history could win an election and make the
    /// other servers cut committed transactions. An early ACK would count a copy that does not
    /// exist.
    private mutating func receivedNewLeader(
        _ packet: QuorumPacket, _ epoch: Epoch, _ context: inout PeerContext
    ) {
        guard let link, packet.zxid == epoch.start else {
            end(.violation(.otherEpoch))
            return
        }
        guard compareHistories(epoch, &context), takeMembership(packet.data, &context) else {
            return
        }
        if Mutant.epochBeforeHistory.isOn, epoch > context.history.currentEpoch {
            context.history.enter(epoch)
            context.effects.add(.persistCurrentEpoch(epoch))
        }
        if Mutant.historyAcknowledgedEarly.isOn {
            context.effects.send(link, .ack, epoch.start)
        }
        // A future voter already counts for the next configuration, so it needs its history on disk
        // now.
        if !keepsLog, context.lastSeen.isVoter(context.settings.myID) {
            keepsLog = true
            mustSaveSnapshot = true
        }
        keepHistory(through: epoch, &context)
        context.health.hasWrongTree = false
        if !Mutant.historyAcknowledgedEarly.isOn {
            context.effects.send(link, .ack, epoch.start)
        }
        phase = .synchronized(epoch)
    }

    /// Writes the leader's history to disk, and then its epoch.
    ///
    /// An observer without a disk keeps both in memory.
    private mutating func keepHistory(through epoch: Epoch, _ context: inout PeerContext) {
        if mustSaveSnapshot {
            completeSnapshot(&context)
            if keepsLog {
                context.effects.add(.saveSnapshot(context.history.delivered))
                mustSaveSnapshot = false
            }
        }
        if !Mutant.historyLoggedLate.isOn { appendCommitted(&context) }
        guard keepsLog else { return }
        if !Mutant.historyNotFlushed.isOn {
            context.effects.add(.flushLog)
            context.history.becameDurable(through: context.history.lastLogged)
        }
        if epoch > context.history.currentEpoch {
            context.history.enter(epoch)
            if !Mutant.epochForgotten.isOn { context.effects.add(.persistCurrentEpoch(epoch)) }
        }
    }

    /// Takes over the leader's configuration, if the membership may change.
    ///
    /// Returns false and ends this learner if the configuration cannot be read.
    private mutating func takeMembership(
        _ text: [UInt8]?, _ context: inout PeerContext
    ) -> Bool {
        guard context.settings.reconfigEnabled, let text else { return true }
        do throws(MembershipProblem) {
            let membership = try Membership(governing: text)
            memberships.offered = membership
            context.replaceLastSeen(membership)
            return true
        } catch {
            endAndRest(.unreadableMembers(problem: error.message), &context)
            return false
        }
    }

    /// Adds the proposals that came after the leader's snapshot to it, before it is saved.
    ///
    /// The snapshot replaces this server's log. That log may hold proposals that this server has
    /// acknowledged and that are newer than the snapshot; the disk must have them at every moment.
    ///
    /// An observer that becomes a voter saves its own tree instead of one from the leader.
    /// Proposals in its log that are not in the tree yet belong to the leader's history too, and
    /// would be lost for ever if the snapshot left them out.
    private mutating func completeSnapshot(_ context: inout PeerContext) {
        var rest: [Proposal] = []
        while let proposal = context.history.deliverFirst() { rest.append(proposal) }
        while let proposal = pending.popCommitted() { rest.append(proposal) }
        guard let last = rest.last else { return }
        context.effects.add(.extendSnapshot(rest))
        var marks = context.history.marks
        for proposal in rest { marks.append(proposal.zxid, bytes: proposal.bytes) }
        context.history.replace(at: last.zxid, marks: marks)
    }

    /// Moves the committed part of `pending` to the history, and to the log if there is one.
    private mutating func appendCommitted(_ context: inout PeerContext) {
        while let proposal = pending.popCommitted() { append(proposal, &context) }
    }

    // MARK: Up to UPTODATE

    mutating func receivedBeforeUpToDate(
        _ packet: QuorumPacket, _ epoch: Epoch, _ context: inout PeerContext
    ) {
        if packet.kind == .upToDate {
            context.leaderResolvesExtendedWrites =
                packet.data?.starts(with: QuorumPacket.extendedWritesMark) ?? false
            context.loggedMoves = LoggedMoves(packet, epoch, isObserver: isObserver)
            receivedUpToDate(epoch, &context)
        } else {
            receivedProposalOrCommit(packet, &context)
        }
    }

    /// Handles UPTODATE: the leader is established, so everything that it sent before NEWLEADER is
    /// committed.
    ///
    /// An observer master may have less history than this server had before. Then the tree holds a
    /// part of the transactions that are still to come, and clients must not see it.
    private mutating func receivedUpToDate(_ epoch: Epoch, _ context: inout PeerContext) {
        guard let link else { return }
        while let proposal = context.history.deliverFirst() {
            context.effects.addLocal(.deliver(proposal))
        }
        context.effects.send(link, .ack, epoch.start)
        phase = .serving(epoch)
        let committed = Mutant.pendingDelivered.isOn ? pending.count : pending.committedCount
        var received = pending.takeAll()
        var count = 0
        while let proposal = received.popFirst() {
            // An observer logs only committed proposals.
            if isObserver, count >= committed { break }
            log(proposal, &context)
            count += 1
        }
        for _ in 0..<committed {
            guard let proposal = context.history.deliverFirst() else { break }
            context.effects.addLocal(.deliver(proposal))
        }
        guard !context.history.isAhead(in: epoch) else {
            endAndRest(.lessHistory, &context)
            return
        }
        activateOffered(epoch, &context)
        guard !hasEnded else { return }
        let isRejoining = context.heldEpoch == epoch && !Mutant.rejoinSendsEarly.isOn
        servesFrom = isRejoining ? context.history.lastLogged : context.history.delivered
        takeRoleIfDue(&context)
        serveObservers(epoch, &context)
    }

    // MARK: Proposals and commits while synchronizing

    /// Remembers proposals and their commits; ignores unknown packets.
    private mutating func receivedProposalOrCommit(
        _ packet: QuorumPacket, _ context: inout PeerContext
    ) {
        switch packet.kind {
        case .proposal:
            receivedPending(packet.zxid, packet.data, &context)
        case .commit:
            receivedPendingCommit(packet.zxid, context)
            noteActivation()
        case .commitAndActivate:
            receivedPendingCommit(packet.zxid, context)
            noteActivation()
        case .inform:
            receivedPending(packet.zxid, packet.data, &context)
            receivedPendingCommit(packet.zxid, context)
        case .informAndActivate:
            let data = packet.data.map { Array($0.dropFirst(Activation.size)) }
            receivedPending(packet.zxid, data, &context)
            receivedPendingCommit(packet.zxid, context)
            noteActivation()
        default:
            break
        }
    }

    /// Returns the end of the leader's history, as far as it has arrived.
    func lastReceived(_ context: PeerContext) -> Zxid {
        pending.last?.zxid ?? truncationTarget ?? context.history.lastLogged
    }

    private mutating func receivedPending(
        _ zxid: Zxid, _ data: [UInt8]?, _ context: inout PeerContext
    ) {
        let last = lastReceived(context)
        // A live proposal can repeat one that was already sent as history.
        if zxid <= last { return }
        guard let data, History.follows(zxid, last) else {
            end(.violation(.proposalGap(zxid: zxid, last: last)))
            return
        }
        let proposal = Proposal(zxid: zxid, bytes: data)
        guard isSound(proposal, &context) else { return }
        pending.append(proposal)
        if Mutant.acknowledgedOutOfOrder.isOn, let link { context.effects.send(link, .ack, zxid) }
        if pending.byteCount > context.settings.snapshotSizeMax {
            end(.violation(.tooMuchHistory))
        }
    }

    private mutating func receivedPendingCommit(_ zxid: Zxid, _ context: PeerContext) {
        let last = pending.lastCommitted?.zxid ?? truncationTarget ?? context.history.lastLogged
        if zxid <= last { return }
        if Mutant.pendingCommitsIgnored.isOn, case .synchronized = phase { return }
        if !pending.commit(zxid) { end(.violation(.commitGap(zxid: zxid, last: last))) }
    }
}
