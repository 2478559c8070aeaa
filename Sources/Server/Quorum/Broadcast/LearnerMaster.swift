import AviaryJute
import AviaryRecords

/// A server that synchronizes learners with its own history: the leader, or a follower that serves
/// observers in its place.
///
/// This file and `LearnerMaster+Synchronization.swift` have the common part: the links and the
/// synchronization. Each of the two types handles the packets of its learners itself.
protocol LearnerMaster {
    /// The connected learners, in the order of their links, which is the order of their arrival.
    var learners: [LearnerConnection] { get set }
    /// Servers for which reading the log has failed. They get a snapshot when they return.
    var snapshotReceivers: Set<ServerID> { get set }
    /// The epoch of the history, once it is chosen.
    var epoch: Epoch? { get }
    /// Whether a quorum has taken over this history.
    var isEstablished: Bool { get }
    /// Whether this server has stopped sending history.
    var hasEnded: Bool { get }

    /// Handles a packet of a learner.
    mutating func handle(
        _ packet: QuorumPacket, from link: LinkID, _ context: inout PeerContext)
    /// Handles the loss of a learner, which is no longer in `learners`.
    mutating func lost(_ learner: LearnerConnection, _ context: inout PeerContext)
}

/// The most connections of learners: more than an ensemble can have servers.
private let connectionCountMax = 512

extension LearnerMaster {
    mutating func accepted(_ link: LinkID, _ context: inout PeerContext) {
        guard learners.count < connectionCountMax else {
            context.effects.add(.quorumClose(link))
            return
        }
        learners.append(LearnerConnection(link: link, now: context.now))
    }

    /// Handles all complete packets of a link.
    mutating func receivedPackets(
        _ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext
    ) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        learners[index].stream.append(bytes)
        learners[index].lastHeard = context.now
        while !hasEnded, let packet = nextPacket(link, &context) {
            handle(packet, from: link, &context)
        }
    }

    /// Returns the next complete packet of a link; nil also if the link is gone.
    private mutating func nextPacket(
        _ link: LinkID, _ context: inout PeerContext
    ) -> QuorumPacket? {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return nil }
        do {
            var sizeMax = context.settings.packetSizeMax
            if learners[index].isSynchronized { sizeMax = max(sizeMax, SessionTouch.listSizeMax) }
            let packet = try learners[index].stream.next(sizeMax: sizeMax)
            if let packet { context.effects.trail.received(link, packet.kind) }
            return packet
        } catch {
            drop(link, &context)
            return nil
        }
    }

    /// Handles the end of a link.
    mutating func closed(_ link: LinkID, _ context: inout PeerContext) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        forget(at: index, &context)
    }

    /// Closes the link of a learner that was wrong or slow, or that has connected again.
    mutating func drop(_ link: LinkID, _ context: inout PeerContext) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        context.effects.add(.quorumClose(link))
        forget(at: index, &context)
    }

    private mutating func forget(at index: Int, _ context: inout PeerContext) {
        let learner = learners.remove(at: index)
        if learner.phase == .readingLog { context.effects.add(.stopReadingLog(learner.link)) }
        context.tellTrail(of: learner.link, with: learner.name)
        lost(learner, &context)
    }

    /// Closes all links.
    mutating func hangUp(_ context: inout PeerContext) {
        for learner in learners {
            if learner.phase == .readingLog { context.effects.add(.stopReadingLog(learner.link)) }
            context.effects.add(.quorumClose(learner.link))
            context.tellTrail(of: learner.link, with: learner.name)
        }
        learners = []
    }

    // MARK: Introductions

    /// Registers the id and the role that a learner reports.
    ///
    /// Closes an older link of the same server. The server has lost that link, even if this side
    /// has not noticed.
    mutating func introduced(
        _ info: LearnerInfo, as kind: LearnerConnection.Kind, _ link: LinkID,
        _ context: inout PeerContext
    ) {
        if refusesTwin(info.server, on: link, &context) { return }
        let older = learners.filter { $0.server == info.server && $0.phase > .connected }
        for each in older { drop(each.link, &context) }
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        learners[index].hasReplaced = !older.isEmpty
        learners[index].server = info.server
        learners[index].kind = kind
        learners[index].readsSecureClients =
            info.protocolVersion >= LearnerInfo.versionWithSecureClients
        learners[index].phase = .introduced
        // Any program can introduce itself, with any id.
        if context.memoryLimits.count >= 1024 {
            context.memoryLimits = context.memoryLimits.filter { context.committed.isVoter($0.key) }
        }
        context.memoryLimits[info.server] = info.memoryLimit
        context.introduced(
            info.server, readsSigns: info.protocolVersion >= LearnerInfo.versionWithSignsOfLife)
    }

    /// Returns whether a server may learn from this one.
    func isAcceptable(
        _ info: LearnerInfo, _ promised: Zxid, _ context: PeerContext
    ) -> Bool {
        // An older protocol has no epochs to agree on. A learner with a newer configuration must
        // not be led by this server. And the highest epoch has no successor, so it would end the
        // ensemble permanently.
        info.protocolVersion >= LearnerInfo.protocolVersion
            && info.server.rawValue >= 0 && info.server != context.settings.myID
            && (info.configVersion <= context.committed.version
                || info.configVersion == context.versionsOfSameMembers[info.server])
            && promised.rawValue >= 0 && promised.epoch.rawValue < Int32.max
    }

    /// Returns whether a learner belongs to another ensemble, or to this one before its recovery.
    ///
    /// Such a learner must not promise our epoch. Its own ensemble would then choose a higher epoch,
    /// and would no longer look older.
    func isStranger(
        _ info: LearnerInfo, _ packet: QuorumPacket, _ context: inout PeerContext
    ) -> Bool {
        context.isForeign(info.ensemble, info.server)
            || context.isFormer(info.server, promised: packet.zxid.epoch)
    }

    /// Sends LEADERINFO, which offers the epoch.
    mutating func offer(_ epoch: Epoch, at index: Int, _ context: inout PeerContext) {
        var writer = JuteWriter(capacity: 4)
        writer.writeInt32(LearnerInfo.protocolVersion)
        EnsembleMark.write(context.ensembleMark, to: &writer)
        // A backup follows every history, also one that is restored with a lower epoch.
        if !context.isBackup(learners[index].server) {
            RecoveryMark.write(context.history.firstEpoch, to: &writer)
        }
        let packet = QuorumPacket(.leaderInfo, zxid: epoch.start, data: writer.copyBytes())
        context.effects.send(learners[index].link, packet)
        learners[index].phase = .offered
    }

    // MARK: Silence

    /// Drops learners that are silent, and learners that answer pings but do not acknowledge
    /// proposals.
    mutating func dropSilentLearners(_ context: inout PeerContext) {
        let late = learners.filter { learner in
            let silence = learner.phase == .serving ? context.syncTime : context.initTime
            if context.now - learner.lastHeard > silence { return true }
            guard let since = learner.lagsSince else { return false }
            return context.now - since > context.syncTime
        }
        for learner in late where learner.phase != .serving || context.fires(.laggingLearner) {
            drop(learner.link, &context)
        }
    }
}

extension LearnerInfo {
    /// Reads the introduction of a learner; nil if the packet is not one.
    init?(introducing packet: QuorumPacket) {
        guard packet.kind == .followerInfo || packet.kind == .observerInfo,
            let data = packet.data
        else { return nil }
        var reader = JuteReader(data.rawSpan)
        guard let info = try? LearnerInfo(from: &reader) else { return nil }
        self = info
    }
}
