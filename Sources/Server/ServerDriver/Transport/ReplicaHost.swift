import AviaryRecords
import Certificates
import NIOCore
import Quorum
import ServerCore
import Storage

/// Runs a replica on one event loop: passes events to it and performs its effects.
///
/// The class is confined to that loop.
final class ReplicaHost {
    let loop: any EventLoop
    let replica: Replica
    private var clients: [ConnectionID: ClientHandler] = [:]
    /// The limit for the unsent output of all clients together.
    let outputBound = OutputBound(sizeMax: MemoryLimit.share(4, most: 512 << 20))
    private var handshakeFailures = HandshakeFailures()
    private var repeatedLines = RepeatedLines()
    private var lastConnection: Int64 = 0
    private var deadline: (time: Int64, task: Scheduled<Void>)?
    private var isPerforming = false
    private var turns = ReadTurns()
    /// How many clients wait for the end of this turn.
    private var waitingEvents = 0
    /// So many clients at most wait for each other's requests.
    private static let waitingEventsMax = 16
    private(set) var isStopped = false
    var disk: ServerDisk?
    /// The snapshots for administrators that are not complete yet.
    var downloads: [(download: SnapshotDownload, result: EventLoopPromise<DownloadResult>)] = []
    /// Writes down where clients come from; nil if `aviary.recordClients` is off.
    var clientRecorder: ClientRecorder?
    /// Sends the spans of requests to a collector; nil if `aviary.otlpEndpoint` is not set.
    var spanSender: SpanSender?
    /// The connections between servers; nil on a standalone server.
    var links: PeerTransport?
    /// The keys and tickets; nil if the server does not use Kerberos.
    var kerberos: ServerKerberos?
    let serverLog: ServerLog
    /// The program around this server; nil if there is none.
    var control: ServerControl?
    /// Writes the membership to files.
    var memberships: MembershipFiles?
    /// Called with each configuration that comes into force.
    var membershipChanged: ((Membership) -> Void)?
    /// Called once when the server cannot continue.
    var ended: ((Int32) -> Void)?

    init(replica: Replica, loop: any EventLoop, serverLog: ServerLog) {
        self.replica = replica
        self.loop = loop
        self.serverLog = serverLog
    }

    /// Reads the database and starts the replica.
    func start() {
        loop.assertInEventLoop()
        replica.start(Clock.now())
        // Reading a large database takes as long as some sessions last.
        replica.renewSessions(Clock.now())
        perform()
    }

    /// Waits until everything queued is on disk, and ignores all further events.
    ///
    /// The connections that close now no longer matter.
    func stop() throws(StorageError) {
        isStopped = true
        kerberos?.gate.close()
        deadline?.task.cancel()
        deadline = nil
        for (_, result) in downloads { result.fail(EventLoopError.shutdown) }
        downloads = []
        disk?.logReader.stopAll()
        clientRecorder?.write()
        disk?.finishSnapshotWork()
        try disk?.flush()
    }

    // MARK: The disk

    /// Handles the result of a log sync: entries are durable, or the disk has failed.
    func logged(_ generation: Int, _ result: Result<LogSync, StorageError>) {
        guard generation == disk?.generation else { return }
        switch result {
        case .success(let sync):
            disk?.loneWrites.committed(
                entryCount: sync.entryCount, milliseconds: sync.milliseconds)
            replica.measuredSync(
                through: sync.zxid, entryCount: sync.entryCount, milliseconds: sync.milliseconds,
                at: sync.finishedAt)
            tell { $0.logged(through: sync.zxid, $1) }
        case .failure(let error): tell { $0.diskFailed(error, $1) }
        }
    }

    /// Handles a written piece of a snapshot, or a failure.
    func snapshotWritten(_ error: StorageError?) {
        if let error {
            tell { $0.snapshotFailed(String(describing: error), $1) }
        } else {
            tell { $0.snapshotChunkWritten($1) }
        }
    }

    /// Handles a piece of the log for a learner, or a refusal.
    func logRead(_ link: LinkID, _ outcome: LogReadWorker.Outcome) {
        switch outcome {
        case .piece(let entries, let isLast):
            tell { $0.logRead(link, entries, isLast: isLast, $1) }
        case .refused(let reason): tell { $0.logReadFailed(link, reason, $1) }
        }
    }

    // MARK: Clients

    func connected(
        _ handler: ClientHandler, address: [UInt8], port: UInt16, reachedFileLimit: Int?
    ) -> ConnectionID? {
        lastConnection += 1
        let id = ConnectionID(lastConnection)
        guard
            replica.clientConnected(
                id, address: address, port: port, Clock.now(), reachedFileLimit: reachedFileLimit)
        else {
            perform()
            return nil
        }
        clients[id] = handler
        // The client may never send anything; the deadline closes its connection.
        scheduleDeadline()
        return id
    }

    func disconnected(_ id: ConnectionID) {
        guard clients.removeValue(forKey: id) != nil else { return }
        kerberos?.clients?.forget(id)
        replica.clientClosed(id, Clock.now())
        perform()
    }

    /// Logs why the TLS handshake of a client has failed, for the operator of the client.
    func handshakeFailed(
        _ error: any Error, _ refusal: CertificateRefusal?, at address: String?
    ) {
        guard let reason = refusal?.reason ?? HandshakeError.reason(of: error),
            // A port scan or a health check closes the connection at once.
            !HandshakeError.isHangup(error),
            let line = handshakeFailures.failed(
                "the client at \(address ?? "?")", reason,
                now: Clock.now().monotonicMilliseconds)
        else { return }
        serverLog.write(.warning, line)
    }

    /// Logs a warning that another program can cause again and again (`RepeatedLines`).
    func warn(_ topic: String, from source: String, _ text: String) {
        let now = Clock.now().monotonicMilliseconds
        guard let line = repeatedLines.line(topic, from: source, now: now, text) else { return }
        serverLog.write(.warning, line)
    }

    // MARK: Effects

    /// Passes an event with the current time to the replica, then performs everything that follows.
    func tell(_ event: (Replica, Moment) -> Void) {
        disk?.loneWrites.noteEvent()
        event(replica, Clock.now())
        perform()
    }

    /// Sends replies and performs effects until none are left.
    ///
    /// An effect can cause further effects. The outermost call performs them all, so that their
    /// order is kept.
    func perform() {
        guard !isPerforming, !isStopped else { return }
        isPerforming = true
        waitingEvents = 0
        performAll()
        // Only once: a client can have more writes ready, and the others must get their turn.
        if writeHere() { performAll() }
        disk?.release()
        isPerforming = false
        scheduleDeadline()
    }

    private func performAll() {
        repeat {
            replica.drainOutput { id, bytes in
                clients[id]?.write(bytes)
            }
            for effect in replica.takeEffects() { perform(effect) }
        } while replica.hasEffects
        links?.flush()
    }

    /// Records that bytes of a client have been read; returns whether they may have waited in the socket.
    func hasRead(_ now: Moment) -> Bool {
        disk?.loneWrites.noteEvent()
        if turns.isAtStart {
            let host = NIOLoopBound(self, eventLoop: loop)
            loop.execute {
                host.value.turns.end()
                host.value.perform()
            }
        }
        return turns.read(at: now.monotonicMilliseconds)
    }

    /// Performs everything at the end of this turn.
    ///
    /// Replies that leave in a row cost less: a client that has just got one is still awake.
    func performTogether() {
        waitingEvents += 1
        if waitingEvents == ReplicaHost.waitingEventsMax { perform() }
    }

    /// Writes the log if this thread does that now; returns whether something may follow.
    private func writeHere() -> Bool {
        guard let disk, let result = disk.writeHere() else { return false }
        logged(disk.generation, result)
        return true
    }

    private func perform(_ effect: ReplicaEffect) {
        switch effect {
        case .closeClient(let id):
            kerberos?.clients?.forget(id)
            clients.removeValue(forKey: id)?.closeAfterOutput()
        case .checkKerberosToken(let id, let token):
            if clients[id] != nil { kerberos?.clients?.check(token, of: id, self) }
        case .pauseReading(let id): clients[id]?.pause()
        case .resumeReading(let id): clients[id]?.resume()
        case .electionDial(let link, let endpoint): links?.dial(link, endpoint, .election)
        case .electionSend(let link, let bytes), .quorumSend(let link, let bytes):
            links?.send(link, bytes)
        case .electionClose(let link), .quorumClose(let link): links?.close(link)
        case .quorumListen(let listens): links?.listen(.quorum, listens)
        case .observersListen(let listens): links?.listen(.observers, listens)
        case .quorumDial(let link, let endpoint): links?.dial(link, endpoint, .quorum)
        case .readLog(let link, let start, let end, let bytesMax):
            disk?.logReader.begin(link, after: start, through: end, bytesMax: bytesMax)
        case .readMoreLog(let link):
            links?.whenWritten(link) { [weak self] in self?.disk?.logReader.next(link) }
        case .stopReadingLog(let link): disk?.logReader.stop(link)
        case .membershipProposed(let membership):
            // The other servers must learn first that this one is silent while it writes the files.
            links?.flush()
            memberships?.proposed(membership)
        case .membershipCommitted(let membership):
            links?.flush()
            do throws(StorageError) {
                links?.changed(to: membership)
                try memberships?.committed(membership)
                membershipChanged?(membership)
            } catch {
                replica.diskFailed(error, Clock.now())
            }
        case .recordClient(let record): clientRecorder?.take(record)
        case .answered(let id, let trace):
            let report = { [weak self] in self?.tell { $0.answerLeft(trace, $1) } ?? () }
            if let client = clients[id] { client.whenSent(report) } else { report() }
        case .export(let trace): spanSender?.take(trace)
        case .log(let level, let message): serverLog.write(level, message)
        case .fatal(let code, let reason):
            serverLog.write(.error, reason)
            ended?(code)
        }
    }

    private func scheduleDeadline() {
        guard let wanted = downloads.isEmpty ? replica.nextDeadline : 0 else { return }
        if let deadline, deadline.time <= wanted { return }
        deadline?.task.cancel()
        // The delay must not be 0: the loop would then run due tasks without ever reading from a
        // socket.
        let wait = max(1, wanted - Clock.now().monotonicMilliseconds)
        let host = NIOLoopBound(self, eventLoop: loop)
        let task = loop.scheduleTask(in: .milliseconds(wait)) {
            host.value.deadline = nil
            host.value.continueDownloads()
            host.value.tell { $0.hitDeadline($1) }
        }
        deadline = (wanted, task)
    }
}
