import AviaryJute
import AviaryMutants
import AviaryRecords

// Broadcast, on the learner: it logs every proposal, acknowledges it when it is durable, and
// delivers it when it is committed.

extension Learner {
    mutating func receivedWhileServing(_ packet: QuorumPacket, _ context: inout PeerContext) {
        switch packet.kind {
        case .proposal where !isObserver:
            receivedProposal(packet.zxid, packet.data, &context)
        case .commit where !isObserver:
            receivedCommit(packet.zxid, &context)
        case .commitAndActivate where !isObserver:
            receivedActivation(packet.zxid, Activation(packet.data), &context)
        case .inform:
            receivedProposal(packet.zxid, packet.data, &context)
            receivedCommit(packet.zxid, &context)
        case .informAndActivate:
            let data = packet.data.map { Array($0.dropFirst(Activation.size)) }
            receivedProposal(packet.zxid, data, &context)
            receivedActivation(packet.zxid, Activation(packet.data), &context)
        case .ping:
            if let sign = SignOfLife(data: packet.data) {
                received(sign, round: packet.zxid, &context)
            } else {
                answerPing(packet.zxid, &context)
            }
        case .sync:
            if let link = clients.questions.answeredSync() {
                observers?.answer(link, packet, &context)
            } else {
                context.effects.addLocal(.syncCompleted)
            }
        case .revalidate:
            receivedRevalidation(packet, &context)
        case .memory:
            guard let link, let report = context.memory else { break }
            context.effects.send(link, QuorumPacket(.memory, zxid: .zero, data: report.data))
        case .delay:
            receivedDelay(packet, &context)
        case .resignation:
            guard let successor = Activation(packet.data)?.leader else { break }
            succession = Succession(leader: successor, zxid: packet.zxid)
            end(.leaderResigned(successor: successor))
        default:
            // Ignore unknown packets of newer servers; none of them needs an answer.
            break
        }
        takeRoleIfDue(&context)
    }

    /// Lets the replica serve clients once the tree has reached `servesFrom`.
    mutating func takeRoleIfDue(_ context: inout PeerContext) {
        guard let zxid = servesFrom, context.history.delivered >= zxid, !hasEnded else { return }
        servesFrom = nil
        context.change(to: isObserver ? .observing(leader) : .following(leader))
    }

    private mutating func receivedProposal(
        _ zxid: Zxid, _ data: [UInt8]?, _ context: inout PeerContext
    ) {
        let last = context.history.lastLogged
        if zxid <= last { return }
        guard !hasEnded, let data, History.follows(zxid, last) else {
            end(.violation(.proposalGap(zxid: zxid, last: last)))
            return
        }
        let proposal = Proposal(zxid: zxid, bytes: data)
        guard isSound(proposal, &context) else { return }
        log(proposal, &context)
    }

    /// Adds a proposal to the history, and to the log if this server keeps one.
    mutating func append(_ proposal: Proposal, _ context: inout PeerContext) {
        context.history.append(proposal)
        if keepsLog {
            context.effects.append(proposal)
        } else {
            context.history.becameDurable(through: proposal.zxid)
        }
    }

    /// Logs a proposal; its ACK follows when it is durable.
    mutating func log(_ proposal: Proposal, _ context: inout PeerContext) {
        if let membership = proposal.membership {
            announceFiles(&context) { $0.propose(membership) }
        }
        append(proposal, &context)
        if Mutant.appendAcknowledged.isOn, isServing, !isObserver, let link {
            context.effects.send(link, .ack, proposal.zxid)
            return
        }
        if !isObserver { unacknowledged.append(proposal.zxid) }
    }

    private mutating func receivedCommit(_ zxid: Zxid, _ context: inout PeerContext) {
        if hasEnded || zxid <= context.history.delivered { return }
        guard context.history.tail.first?.zxid == zxid,
            let proposal = context.history.deliverFirst()
        else {
            end(.violation(.commitGap(zxid: zxid, last: context.history.delivered)))
            return
        }
        context.effects.addLocal(.deliver(proposal))
        observers?.committed(proposal, nil, &context)
    }

    /// Acknowledges all proposals that are durable now, with one ACK for each, as the leader
    /// expects.
    mutating func logged(_ context: inout PeerContext) {
        guard let link, isServing else { return }
        let durable = context.history.durable
        let count = unacknowledged.prefix { $0 <= durable }.count
        guard count > 0 else { return }
        for zxid in unacknowledged.prefix(count) { context.effects.send(link, .ack, zxid) }
        unacknowledged.removeFirst(count)
    }

    // MARK: Clients

    private mutating func answerPing(_ zxid: Zxid, _ context: inout PeerContext) {
        guard let link else { return }
        // Apache ZooKeeper's learners send all touches in one packet. Their leader accepts no
        // packet larger than a transaction, so it would close the link of a learner with very many
        // clients. It does accept several packets.
        let countMax = max(1, min(context.settings.packetSizeMax, 1 << 20) / SessionTouch.size)
        var rest = clients.takeTouches()[...]
        repeat {
            let part = rest.prefix(countMax)
            rest = rest.dropFirst(part.count)
            var writer = JuteWriter(capacity: part.count * SessionTouch.size + 16)
            for (session, timeout) in part {
                writer.writeInt64(session.rawValue)
                writer.writeInt32(timeout)
            }
            context.effects.send(
                link, QuorumPacket(.ping, zxid: zxid, data: writer.copyBytes()))
        } while !rest.isEmpty
    }

    /// Sends a write or a sync to the leader.
    ///
    /// `observer` is the observer whose client sent the request; nil for a client of this server. A
    /// late request from a connection that its session has left is dropped, because that client is
    /// gone.
    mutating func forward(
        _ request: ForwardedRequest, for observer: LinkID? = nil, _ context: inout PeerContext
    ) {
        guard let link, isServing else { return }
        if request.type == .createSession { clients.places.moved(request.session, to: observer) }
        guard clients.places.admits(request, from: observer) else { return }
        if request.type == .sync { clients.questions.askedSync(for: observer) }
        context.effects.send(link, request.packet)
    }

    mutating func touch(_ session: SessionID, timeout: Int32) {
        if isServing { clients.touched(session, timeout: timeout) }
    }

    /// Tells the leader of the active clients now, and not with the answer to its next ping.
    mutating func reportTouches(_ context: inout PeerContext) {
        if isServing { answerPing(.zero, &context) }
    }

    mutating func revalidate(
        _ session: SessionID, timeout: Int32, for observer: LinkID? = nil,
        _ context: inout PeerContext
    ) {
        guard let link, isServing else { return }
        clients.questions.askedAbout(session, for: observer)
        if session != .none {
            clients.places.moved(session, to: observer)
            if observer != nil { context.effects.addLocal(.sessionLeft(session)) }
        }
        var writer = JuteWriter(capacity: 12)
        writer.writeInt64(session.rawValue)
        writer.writeInt32(timeout)
        context.effects.send(
            link, QuorumPacket(.revalidate, zxid: .none, data: writer.copyBytes()))
    }

    private mutating func receivedRevalidation(
        _ packet: QuorumPacket, _ context: inout PeerContext
    ) {
        let data = packet.data ?? []
        var reader = JuteReader(data.rawSpan)
        guard let rawSession = try? reader.readInt64(), let isValid = try? reader.readBool() else {
            end(.violation(.unreadableSession))
            return
        }
        let session = SessionID(rawSession)
        if !isValid { clients.places.ended(session) }
        if let link = clients.questions.answered(session) {
            observers?.answer(link, packet, &context)
        } else if session == .none {
            context.effects.addLocal(.touchesConfirmed)
        } else if !clients.questions.isAskedAgain(session) {
            context.effects.addLocal(.revalidated(session, isValid: isValid))
        }
    }
}
