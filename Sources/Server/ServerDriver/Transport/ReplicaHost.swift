import AviaryRecords
import NIOCore
import Quorum
import ServerCore
import Storage
import SystemCalls

/// Runs a replica on one event loop: passes events to it and performs its effects.
///
/// The class is confined to that loop.
final class ReplicaHost {
    let loop: any EventLoop
    let replica: Replica
    private(set) lazy var clients = HostedClients(of: self)
    /// The client sockets that this loop serves itself.
    private(set) lazy var ownSockets = ClientSockets(on: loop, reportingTo: clients, gate)
    /// So many connections stay on this loop although there are I/O threads.
    private var ownCountMax = 0
    private var threads: [IOThread] = []
    private var lastThread = 0
    private var inbox: ClientInbox?
    let gate = LoopGate()
    private var repeatedLines = RepeatedLines()
    private var deadline: (time: Int64, task: Scheduled<Void>)?
    private var isPerforming = false
    /// Whether a call of `takeTurn` is on its way.
    private var isTurnComing = false
    /// The beginning of the present reads, or their last heartbeat; nil between reads.
    private var readingSince: Int64?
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
        gate.close()
        deadline?.task.cancel()
        deadline = nil
        for (_, result) in downloads { result.fail(EventLoopError.shutdown) }
        downloads = []
        disk?.logReader.stopAll()
        clientRecorder?.write()
        replica.markLastCommit()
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
            let advice = error.code == .noSpace && disk?.isFull == true ? FullDisk.advice : ""
            tell { $0.snapshotFailed(String(describing: error) + advice, $1) }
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

    /// Prepares the turns of clients, and the I/O threads on these loops.
    ///
    /// `keeping`: the number of connections that this loop serves itself.
    func serveClients(on loops: [any EventLoop], keeping count: Int) throws(SystemError) {
        let host = NIOLoopBound(self, eventLoop: loop)
        let inbox = ClientInbox(try Doorbell(on: loop) { _ in host.value.ownSockets.beginReads() })
        self.inbox = inbox
        for (number, loop) in loops.enumerated() {
            threads.append(try IOThread(number, loop, inbox, gate))
        }
        ownCountMax = count
    }

    /// Returns the I/O thread for a new connection; nil if this loop serves it.
    func nextThread() -> IOThread? {
        guard !threads.isEmpty, ownSockets.count >= ownCountMax else { return nil }
        lastThread = (lastThread + 1) % threads.count
        return threads[lastThread]
    }

    private var isAnyThreadBehind: Bool { threads.contains { $0.isBehind } }

    /// Serves the clients that wait, after the loop has read all sockets that were ready.
    func takeTurn() {
        guard !isStopped else { return }
        readingSince = nil
        if !threads.isEmpty { for batch in inbox?.take() ?? [] { clients.take(batch) } }
        if !isAnyThreadBehind { replica.beginTurn() }
        clients.beginTurn()
        if replica.wantsTurn {
            isPerforming = true
            var isFirst = true
            while replica.resumeNext(Clock.now()) {
                performAll()
                // The first one is the lightest, and must not wait for the rest of the turn.
                if exchange(&isFirst, with: false) { flush() }
            }
            isPerforming = false
        }
        isTurnComing = false
        perform()
    }

    /// Logs a warning that another program can cause again and again (`RepeatedLines`).
    func warn(_ topic: String, from source: String, _ text: String) {
        let now = Clock.now().monotonicMilliseconds
        guard let line = repeatedLines.line(topic, from: source, now: now, text) else { return }
        serverLog.write(.warning, line)
    }

    // MARK: Effects

    /// Takes the live keys of a zoo.cfg; returns why it has not.
    var reload: (String) -> String? = { _ in "this server cannot reload" }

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
        flush()
        // Only once: a client can have more writes ready, and the others must get their turn.
        if writeHere() {
            performAll()
            flush()
        }
        disk?.release()
        isPerforming = false
        scheduleDeadline()
        guard !isTurnComing, replica.wantsTurn || clients.wantsTurn, !isAnyThreadBehind else {
            return
        }
        isTurnComing = true
        inbox?.doorbell.ring()
    }

    private func performAll() {
        let clients = clients
        repeat {
            replica.drainOutput { clients.send($1, to: $0) }
            for effect in replica.takeEffects() { perform(effect) }
            if clients.hasWork { clients.goOn() }
        } while replica.hasEffects || clients.hasWork
        // This releases the last ones.
        _ = replica.takeEffects()
    }

    private func flush() {
        links?.flush()
        for thread in threads { thread.flush() }
    }

    /// Performs the effects when the loop has read all ready sockets, so that packets share their writes.
    func performAfterReads() {
        guard !isPerforming, !isStopped else { return }
        isTurnComing = true
        ownSockets.beginReads()
    }

    /// Performs the effects of a client's requests together with those of the next clients.
    ///
    /// Replies that leave in a row cost less: a client that has just got one is still awake.
    func performTogether(_ now: Moment) {
        guard !isPerforming, !isStopped else { return }
        isTurnComing = true
        waitingEvents += 1
        guard waitingEvents == ReplicaHost.waitingEventsMax else { return }
        // Timers wait until the loop has read all ready sockets. With thousands, heartbeats would be late.
        let since = readingSince ?? now.monotonicMilliseconds
        let isLong = now.monotonicMilliseconds - since >= ReadTurns.waitMin
        readingSince = isLong ? now.monotonicMilliseconds : since
        if isLong, case .leading = replica.shown.role { replica.hitDeadline(now) }
        perform()
    }

    /// Writes the log if this thread does that now; returns whether something may follow.
    private func writeHere() -> Bool {
        guard let disk, let result = disk.writeHere() else { return false }
        logged(disk.generation, result)
        return true
    }

    private func perform(_ effect: ReplicaEffect) {
        switch effect {
        case .closeClient(let id): clients.close(id)
        case .resetClient(let id): clients.reset(id)
        case .checkKerberosToken(let id, let token):
            if clients.isOpen(id) { kerberos?.clients?.check(token, of: id, self) }
        case .pauseReading(let id): clients.pause(id)
        case .resumeReading(let id): clients.resume(id)
        case .awaitRoom(let id): clients.awaitRoom(id)
        case .electionDial(let link, let id, let place): links?.dial(link, id, place, .election)
        case .electionSend(let link, let bytes), .quorumSend(let link, let bytes):
            links?.send(link, bytes)
        case .electionClose(let link), .quorumClose(let link): links?.close(link)
        case .quorumListen(let listens): links?.listen(.quorum, listens)
        case .observersListen(let listens): links?.listen(.observers, listens)
        case .quorumDial(let link, let id, let place): links?.dial(link, id, place, .quorum)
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
                links?.secrets.changed(to: membership)
                try memberships?.committed(membership)
                membershipChanged?(membership)
            } catch {
                replica.diskFailed(error, Clock.now())
            }
        case .recordClient(let record): clientRecorder?.take(record)
        case .answered(let id, let trace): clients.trace(trace, of: id)
        case .export(let trace): spanSender?.take(trace)
        case .log(let level, let message): serverLog.write(level, message)
        case .fatal(let code, let reason):
            let isFull = code == StorageError.exitCode && disk?.isFull == true
            serverLog.write(.error, reason + (isFull ? FullDisk.advice : ""))
            ended?(code)
        }
    }

    private func scheduleDeadline() {
        guard let wanted = downloads.isEmpty ? replica.nextDeadline : 0 else { return }
        if let deadline, deadline.time <= wanted { return }
        deadline?.task.cancel()
        // The delay must not be 0: the loop would then run due tasks without ever reading from a
        // socket.
        let now = Clock.now().monotonicMilliseconds
        let wait = max(1, wanted - now)
        let host = NIOLoopBound(self, eventLoop: loop)
        // A server without a leader blocks on its disk, which is no stall.
        let due = replica.isServing ? now + wait : nil
        let task = loop.scheduleTask(in: .milliseconds(wait)) {
            if let due {
                let now = Clock.now()
                host.value.replica.timerFired(lateBy: now.monotonicMilliseconds - due, now)
            }
            host.value.deadline = nil
            host.value.continueDownloads()
            host.value.tell { $0.hitDeadline($1) }
        }
        deadline = (wanted, task)
    }
}
