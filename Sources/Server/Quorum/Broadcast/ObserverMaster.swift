import AviaryJute
import AviaryRecords

/// A follower that serves observers in place of its leader: it sends them its own history and later
/// commits, and forwards their clients' requests to the leader.
///
/// The leader then has one link for all of them, and treats the observers' clients as clients of
/// this follower.
struct ObserverMaster: LearnerMaster {
    /// A request of an observer to the leader.
    enum Request {
        case request(ForwardedRequest)
        case revalidation(SessionID, timeout: Int32)
        case touches([SessionTouch])
    }

    var learners: [LearnerConnection] = []
    var snapshotReceivers: Set<ServerID> = []
    let epoch: Epoch?
    // A follower has only committed history to send.
    let isEstablished = true
    let hasEnded = false
    /// Requests that the follower has not taken yet, in order.
    private var requests: [(link: LinkID, request: Request)] = []
    private(set) var nextPing: Int64

    /// Starts listening for observers.
    init(_ epoch: Epoch, _ context: inout PeerContext) {
        self.epoch = epoch
        self.nextPing = context.now + context.times.ping
        context.effects.add(.observersListen(true))
    }

    /// Returns the observers' requests to the leader, and forgets them.
    mutating func takeRequests() -> [(link: LinkID, request: Request)] {
        let taken = requests
        requests.removeAll(keepingCapacity: true)
        return taken
    }

    mutating func lost(_ learner: LearnerConnection, _ context: inout PeerContext) {}

    /// Closes all links and stops listening, because this server has lost its leader.
    mutating func shutDown(_ context: inout PeerContext) {
        hangUp(&context)
        context.effects.add(.observersListen(false))
    }

    // MARK: Packets from observers

    mutating func handle(
        _ packet: QuorumPacket, from link: LinkID, _ context: inout PeerContext
    ) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        switch learners[index].phase {
        case .connected: receivedIntroduction(packet, link, &context)
        case .offered: receivedPromise(packet, at: index, &context)
        case .introduced, .promised, .readingLog: drop(link, &context)
        case .synchronizing, .synchronized, .serving:
            receivedWhileForwarding(packet, at: index, &context)
        }
    }

    private mutating func receivedIntroduction(
        _ packet: QuorumPacket, _ link: LinkID, _ context: inout PeerContext
    ) {
        guard packet.kind == .observerInfo, let info = LearnerInfo(introducing: packet),
            isAcceptable(info, packet.zxid, context),
            !isStranger(info, packet, &context), let epoch
        else {
            drop(link, &context)
            return
        }
        introduced(info, as: .observer, link, &context)
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        offer(epoch, at: index, &context)
    }

    /// Handles ACKEPOCH.
    ///
    /// The leader has its quorum already, so the observer is synchronized at once.
    private mutating func receivedPromise(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        guard packet.kind == .ackEpoch else {
            drop(learners[index].link, &context)
            return
        }
        learners[index].lastLogged = packet.zxid
        learners[index].phase = .promised
        synchronize(at: index, &context)
    }

    private mutating func receivedWhileForwarding(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        learners[index].figures.packetsReceived += 1
        switch packet.kind {
        case .ack:
            // An observer acknowledges only NEWLEADER, and later UPTODATE.
            guard packet.zxid == epoch?.start else { return drop(link, &context) }
            if learners[index].phase == .synchronizing { welcome(at: index, &context) }
        case .ping:
            guard let touches = packet.touches else { return drop(link, &context) }
            requests.append((link, .touches(touches)))
        case .revalidate:
            guard let asked = packet.revalidation else { return drop(link, &context) }
            requests.append((link, .revalidation(asked.session, timeout: asked.timeout)))
        case .request:
            guard let request = try? ForwardedRequest(packet: packet) else {
                return drop(link, &context)
            }
            learners[index].figures.requests += 1
            requests.append((link, .request(request)))
        default:
            break
        }
    }

    // MARK: Packets to observers

    /// Sends a committed transaction; `activation` if it puts a configuration in force.
    mutating func committed(
        _ proposal: Proposal, _ activation: Activation? = nil, _ context: inout PeerContext
    ) {
        guard learners.contains(where: \.isForwarding) else { return }
        var packet = proposal.packet(.inform)
        if let activation {
            packet = QuorumPacket(
                .informAndActivate, zxid: proposal.zxid, data: activation.bytes + proposal.bytes)
        }
        let bytes = packet.encoded
        for index in learners.indices where learners[index].isForwarding {
            learners[index].figures.packetsSent += 1
            learners[index].figures.lastZxid = proposal.zxid
            context.effects.send(learners[index].link, bytes)
        }
    }

    /// Passes an answer of the leader on to an observer.
    func answer(_ link: LinkID, _ packet: QuorumPacket, _ context: inout PeerContext) {
        guard learners.contains(where: { $0.link == link && $0.isForwarding }) else { return }
        context.effects.send(link, packet)
    }

    mutating func hitDeadline(_ context: inout PeerContext) {
        guard context.now >= nextPing else { return }
        nextPing = context.now + context.times.ping
        dropSilentLearners(&context)
        for learner in learners where learner.isForwarding {
            context.effects.send(learner.link, .ping, context.history.delivered)
        }
    }
}

extension QuorumPacket {
    /// The active clients in the answer to a ping; nil if it cannot be read.
    var touches: [SessionTouch]? {
        let data = data ?? []
        var reader = JuteReader(data.rawSpan)
        var touches: [SessionTouch] = []
        touches.reserveCapacity(data.count / 12)
        while reader.remaining > 0 {
            guard let session = try? reader.readInt64(), let timeout = try? reader.readInt32()
            else { return nil }
            touches.append(SessionTouch(session: SessionID(session), timeout: timeout))
        }
        return touches
    }

    /// The session that a learner asks about, and its timeout in milliseconds; nil if it cannot be
    /// read.
    var revalidation: (session: SessionID, timeout: Int32)? {
        let data = data ?? []
        var reader = JuteReader(data.rawSpan)
        guard let session = try? reader.readInt64(), let timeout = try? reader.readInt32() else {
            return nil
        }
        return (SessionID(session), timeout)
    }

    /// Makes the answer to a learner's question about a session.
    init(_ session: SessionID, isValid: Bool) {
        var writer = JuteWriter(capacity: 9)
        writer.writeInt64(session.rawValue)
        writer.writeBool(isValid)
        self.init(.revalidate, zxid: .none, data: writer.copyBytes())
    }
}
