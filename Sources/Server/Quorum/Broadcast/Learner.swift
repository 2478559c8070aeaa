import AviaryJute
import AviaryMutants
import AviaryRecords

/// A follower or an observer: it dials its leader, promises its epoch, takes over its history and
/// then follows it, proposal by proposal.
///
/// Synchronization and broadcast have files of their own.
struct Learner {
    /// The stages of a learner.
    ///
    /// Only `redial` goes back, and every failure ends it.
    enum Phase: Equatable {
        /// The learner dials repeatedly: the leader may need a moment to listen.
        case dialing
        /// The learner has introduced itself and waits for the epoch.
        case introduced
        /// The learner has promised the epoch and waits for the order how to synchronize.
        case promised(Epoch)
        /// The learner receives a snapshot.
        case receivingSnapshot(Epoch)
        /// The driver changes the database; packets wait until it is done.
        case loading(Epoch)
        /// The learner receives history, up to NEWLEADER.
        case synchronizing(Epoch)
        /// The leader's history is on disk here; the learner waits for UPTODATE.
        case synchronized(Epoch)
        /// The learner logs and delivers proposals as they come.
        case serving(Epoch)
        case ended(EndReason)
    }

    let isObserver: Bool
    private var dial: LeaderDial
    var phase = Phase.dialing
    /// The present link, connected or being dialed.
    private(set) var link: LinkID?
    var lastHeard: Int64
    var stream = PacketStream()
    var snapshot: SnapshotStream?
    /// Whether a received snapshot is in memory but not on disk yet.
    var mustSaveSnapshot = false
    /// The zxid after which the leader wants the log cut, until that is done.
    var truncationTarget: Zxid?
    /// The epoch whose leader is asked for its whole database, because this server cannot cut its
    /// log where the leader wants.
    var wholeDatabaseWanted: Epoch?
    /// The two histories at the leader's first order, until NEWLEADER.
    var histories: HistoryComparison?
    /// Received proposals that were not appended yet.
    var pending = PendingHistory()
    /// What the leader has told about its ensemble.
    var leaderMark: ByteString?
    var memberships = OfferedMemberships()
    /// The next leader, if a configuration change has ended this learner.
    var succession: Succession?
    /// Proposals appended since UPTODATE that were not acknowledged yet.
    var unacknowledged: [Zxid] = []
    /// The commit for which the clients wait after UPTODATE; nil once they are served.
    ///
    /// A leader can still commit the writes that it has got on an earlier link. The replica must see
    /// their results before it sends the others again.
    var servesFrom: Zxid?
    var clients = ForwardedClients()
    /// The watch over a leader that gives signs of life; nil if it gives none.
    var watch: LeaderWatch?
    /// What the other voters must hear about the leader; the peer tells them.
    var suspicion: Suspicion?
    /// The comparison with the other followers, while the leader says that its links are slow.
    var comparison: LinkComparison?
    /// Since when the leader says that it hears nothing from this server.
    var unheardSince: Int64?
    /// When the introduction was sent.
    private var introducedAt: Int64 = 0
    /// The observers that follow this follower instead of the leader.
    var observers: ObserverMaster?
    /// Whether this server logs to disk; an observer may run without.
    var keepsLog: Bool

    /// Begins to dial `leader`.
    init(leader: ServerID, isObserver: Bool, _ context: PeerContext) {
        let start = max(context.now, context.dialsFrom)
        self.isObserver = isObserver
        self.keepsLog = !isObserver || context.settings.observersKeepLog
        self.dial = LeaderDial(leader: leader, isObserver: isObserver, at: start)
        self.lastHeard = start
    }

    var leader: ServerID { dial.leader }

    /// The server that is followed: the leader, or an observer master.
    var master: ServerID { dial.master }

    var isServing: Bool {
        if case .serving = phase { return true }
        return false
    }

    var hasEnded: Bool {
        if case .ended = phase { return true }
        return false
    }

    /// Whether a majority has agreed that the leader is gone.
    var leaderIsGone: Bool {
        switch phase {
        case .ended(.majorityHearsNothing), .ended(.majorityLooks), .ended(.majorityIsFaster): true
        default: false
        }
    }

    /// Whether the driver is changing the database.
    var isLoading: Bool {
        if case .loading = phase { return true }
        return false
    }

    /// Ends this learner.
    ///
    /// The peer then calls `shutDown`.
    mutating func end(_ reason: EndReason) {
        if !hasEnded { phase = .ended(reason) }
    }

    /// Ends this learner and lets no leader be dialed for a tick.
    ///
    /// Without the rest, this server would dial the same leader without end, and fail for the same
    /// reason.
    mutating func endAndRest(_ reason: EndReason, _ context: inout PeerContext) {
        context.dialsFrom = context.now + context.times.learnerRest
        end(reason)
    }

    // MARK: The link

    /// Dials the leader or an observer master, if it is time.
    mutating func dialIfDue(_ context: inout PeerContext) {
        guard phase == .dialing, dial.isDue(now: context.now) else { return }
        guard let endpoint = dial.begin(&context) else {
            end(.unknownLeader(leader: leader))
            return
        }
        let link = context.newLink()
        self.link = link
        context.effects.add(.quorumDial(link, dial.master, endpoint))
    }

    mutating func dialed(_ link: LinkID, _ context: inout PeerContext) {
        guard phase == .dialing, self.link == link, dial.hasBegun else { return }
        phase = .introduced
        introducedAt = context.now
        lastHeard = context.now
        introduce(&context)
    }

    mutating func dialFailed(_ link: LinkID, _ context: inout PeerContext) {
        guard phase == .dialing, self.link == link else { return }
        self.link = nil
        if let reason = dial.refused(&context) { end(reason) }
    }

    mutating func closed(_ link: LinkID, _ context: inout PeerContext) {
        guard self.link == link else {
            observers?.closed(link, &context)
            return
        }
        if phase == .dialing { return dialFailed(link, &context) }
        self.link = nil
        preferNextIfUnheard(&context)
        context.tellTrail(of: link, with: "server \(master)")
        if isObserver, !isServing {
            // The server may have had no room for another observer, so dialing again at once would
            // not help.
            let rest = max(FailoverTimes.observerRest, context.settings.observerReconnectDelay)
            context.dialsFrom = context.now + rest
        }
        if !isServing || context.fires(.closedLink) { end(.linkClosed) }
    }

    /// Closes the link and dials the same leader again.
    mutating func redial(_ context: inout PeerContext) {
        shutDown(&context)
        stream = PacketStream()
        pending = PendingHistory()
        truncationTarget = nil
        phase = .dialing
        dial.restart(now: context.now)
    }

    mutating func received(_ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext) {
        guard self.link == link else { return receivedFromObserver(link, bytes, &context) }
        lastHeard = context.now
        heardLeader(promise: nil, &context)
        stream.append(bytes)
        process(&context)
    }

    /// The largest packet of a leader in bytes: the largest transaction, after an activation.
    private static let packetSizeMax = Transaction.sizeMax + Activation.size

    /// Handles all complete packets, but stops while the database is being changed.
    mutating func process(_ context: inout PeerContext) {
        while !isLoading, !hasEnded {
            if case .receivingSnapshot(let epoch) = phase {
                guard receiveSnapshot(epoch, &context) else { return }
                continue
            }
            do {
                // The leader may have other size limits than this server, or had them in the past,
                // and it sends everything in its log.
                let sizeMax = max(context.settings.packetSizeMax, Learner.packetSizeMax)
                guard let packet = try stream.next(sizeMax: sizeMax) else { return }
                if let link { context.effects.trail.received(link, packet.kind) }
                handle(packet, &context)
            } catch {
                preferNextIfUnheard(&context)
                end(.violation(.invalidPacket))
            }
        }
    }

    private mutating func handle(_ packet: QuorumPacket, _ context: inout PeerContext) {
        switch phase {
        case .introduced where packet.kind == .idInUse:
            refusedAsTwin(packet, &context)
        case .introduced:
            receivedEpoch(packet, &context)
        case .promised(let epoch):
            guard context.adoptFounding(of: leaderMark) else {
                return endAndRest(.otherEnsemble, &context)
            }
            receivedOrder(packet, epoch, &context)
        case .synchronizing(let epoch):
            receivedHistory(packet, epoch, &context)
        case .synchronized(let epoch):
            receivedBeforeUpToDate(packet, epoch, &context)
        case .serving:
            receivedWhileServing(packet, &context)
        case .dialing, .receivingSnapshot, .loading, .ended:
            end(.violation(.untimelyPacket))
        }
    }

    /// Closes the link, and those of the observers that depend on it.
    mutating func shutDown(_ context: inout PeerContext) {
        observers?.shutDown(&context)
        observers = nil
        if let link {
            context.effects.add(.quorumClose(link))
            context.tellTrail(of: link, with: "server \(master)")
        }
        link = nil
    }

    // MARK: Time

    var nextDeadline: Int64? { hasEnded || isLoading ? nil : deadline }

    private var deadline: Int64? {
        if phase == .dialing { return dial.nextDeadline }
        let earliest = min(
            observers?.nextPing ?? .max, watch?.own.nextCheck ?? .max, comparison?.nextProbe ?? .max
        )
        return earliest == .max ? nil : earliest
    }

    /// Returns when silence of the leader ends this learner.
    func silenceDeadline(_ context: PeerContext) -> Int64? {
        switch phase {
        case .dialing, .loading, .ended: nil
        case .introduced, .promised, .receivingSnapshot, .synchronizing:
            lastHeard + context.initTime
        case .synchronized, .serving:
            context.has(.learnerTimeout) ? lastHeard + context.syncTime : nil
        }
    }

    mutating func hitDeadline(_ context: inout PeerContext) {
        observers?.hitDeadline(&context)
        if phase == .dialing, dial.isOverdue(now: context.now) {
            if let reason = dial.timedOut(&context) { return end(reason) }
            shutDown(&context)
        } else if let silence = silenceDeadline(context), context.now >= silence,
            !isServing || context.fires(.learnerTimeout)
        {
            preferNextIfUnheard(&context)
            end(.leaderSilent)
        } else {
            watchLeader(&context)
        }
    }

    /// Dials another address next if no valid first packet has come.
    ///
    /// Another program may be listening at that address.
    private func preferNextIfUnheard(_ context: inout PeerContext) {
        guard phase == .introduced, master == leader else { return }
        context.preferNext(of: context.quorumEndpoints(of: leader), leader)
    }

    // MARK: Discovery

    private func introduce(_ context: inout PeerContext) {
        guard let link else { return }
        var writer = JuteWriter(capacity: 20)
        var info = LearnerInfo(
            server: context.settings.myID,
            protocolVersion: context.knowsSigns
                ? LearnerInfo.versionWithSignsOfLife : LearnerInfo.versionWithSecureClients,
            configVersion: context.committed.version,
            ensemble: context.ensembleMark)
        info.memoryLimit = context.settings.memoryLimit
        info.write(to: &writer)
        context.effects.send(
            link,
            QuorumPacket(
                isObserver ? .observerInfo : .followerInfo,
                zxid: context.history.acceptedEpoch.start, data: writer.copyBytes()))
    }

    /// Returns the leader's ensemble, which follows the protocol version in LEADERINFO.
    private static func ensemble(of packet: QuorumPacket) -> ByteString? {
        let data = packet.data ?? []
        var reader = JuteReader(data.rawSpan)
        guard (try? reader.readInt32()) != nil else { return nil }
        return EnsembleMark.read(from: &reader)
    }

    /// Handles LEADERINFO: promises the leader's epoch.
    ///
    /// The promise is durable before the leader hears of it. Otherwise this server could promise a
    /// lower epoch after a restart.
    private mutating func receivedEpoch(_ packet: QuorumPacket, _ context: inout PeerContext) {
        guard let link, packet.kind == .leaderInfo else {
            preferNextIfUnheard(&context)
            end(.violation(.noLeaderInfo))
            return
        }
        leaderMark = Learner.ensemble(of: packet)
        guard !context.isForeign(leaderMark, leader) else {
            endAndRest(.otherEnsemble, &context)
            return
        }
        let epoch = packet.zxid.epoch
        guard epoch >= context.history.acceptedEpoch || Mutant.staleEpochFollowed.isOn else {
            // A backup begins a new part by itself.
            let remedy =
                context.isBackup(context.settings.myID)
                ? ""
                : epoch < context.history.currentEpoch
                    ? ". If this repeats, \(Health.secondHistoryText)"
                    : ". If this repeats: stop this server, move its version-2 folders away, and "
                        + "start it. It then copies the leader's data"
            if epoch < context.history.currentEpoch { context.health.olderLeader = leader }
            endAndRest(
                .olderEpoch(epoch: epoch, promised: context.history.acceptedEpoch, advice: remedy),
                &context)
            return
        }
        context.health.links[master, default: LinkDelay()].measured(context.now - introducedAt)
        context.outage.foundLeader(now: context.now)
        context.health.olderLeader = nil
        var answer: Int32 = -1
        if epoch > context.history.acceptedEpoch {
            context.history.accept(epoch)
            if !Mutant.promiseForgotten.isOn {
                context.effects.add(.persistAcceptedEpoch(epoch))
            }
            answer = context.history.currentEpoch.rawValue
        }
        // This server may lead later, and must then know the servers from before a recovery.
        let first = RecoveryMark.read(atEndOf: packet.data ?? [])
        if context.history.learn(firstEpoch: first) {
            context.effects.add(.persistFirstEpoch(first))
        }
        var writer = JuteWriter(capacity: 4)
        writer.writeInt32(answer)
        if context.heldEpoch != nil { writer.writeBytes(QuorumPacket.holdingMark) }
        // A learner that reports no history gets a snapshot. The wrong report has no other effect:
        // this server has promised the epoch before, so the leader does not count this answer.
        let last = wholeDatabaseWanted == epoch ? Zxid.none : context.history.lastLogged
        context.effects.send(link, QuorumPacket(.ackEpoch, zxid: last, data: writer.copyBytes()))
        phase = .promised(epoch)
    }
}
