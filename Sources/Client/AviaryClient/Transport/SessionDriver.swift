import AviaryRecords
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization

/// Performs the effects of a session machine with a socket and a timer, and calls the waiting
/// callers.
///
/// All methods must run on `loop`, and assert it. Other threads use `loop.execute`.
final class SessionDriver: @unchecked Sendable {
    // Sendable because all stored variables are used only on `loop`.

    /// A function that receives the reply to a request.
    typealias Waiter = @Sendable (SessionReply) -> Void

    /// What the driver keeps about the watcher of one watch.
    private struct Registration {
        var watcher: Watcher
        var isLasting: Bool
        /// Called when the watch was removed with `removeWatches`.
        var onRemoval: (@Sendable () -> Void)?
    }

    let loop: any EventLoop
    /// The number of the last request; used on all threads.
    private let lastRequest = Atomic<UInt64>(0)
    private let secure: SecureDialing?
    private var kerberos: KerberosDialing?
    private var machine: SessionMachine
    private var waiters: [RequestID: Waiter] = [:]
    private var watchers: [WatcherID: Registration] = [:]
    /// The watches of reads without a reply.
    ///
    /// If the read fails, its watcher is removed.
    private var unansweredWatches: [RequestID: WatchIntent] = [:]
    private var lastWatcher: UInt64 = 0
    private var channel: (any Channel)?
    private var deadline: Scheduled<Void>?
    private var deadlineAt: Int64?
    private var hasUnflushed = false
    /// Why the last attempt to use a server failed.
    private var failure: String?
    private let onEvent: @Sendable (ClientEvent) -> Void
    private let onProgress: @Sendable (SessionStatus) -> Void

    init(
        loop: any EventLoop, machine: SessionMachine, secure: SecureDialing?,
        onEvent: @escaping @Sendable (ClientEvent) -> Void,
        onProgress: @escaping @Sendable (SessionStatus) -> Void
    ) {
        self.loop = loop
        self.machine = machine
        self.secure = secure
        self.kerberos = machine.settings.login?.kerberos.map(KerberosDialing.init)
        self.onEvent = onEvent
        self.onProgress = onProgress
    }

    /// The current time in monotonic milliseconds.
    private var now: Int64 { Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000) }

    // MARK: Calls from the client

    func start() {
        loop.assertInEventLoop()
        perform(machine.start(now: now))
    }

    /// Returns the identity for a new request.
    ///
    /// Any thread may call this.
    func nextRequest() -> RequestID {
        RequestID(lastRequest.wrappingAdd(1, ordering: .relaxed).newValue)
    }

    func submit(
        _ id: RequestID, _ type: OpCode, _ body: [UInt8], watch: NewWatch?,
        waiter: @escaping Waiter
    ) {
        loop.assertInEventLoop()
        waiters[id] = waiter
        let intent = watch.map { watch in
            WatchIntent(kind: watch.kind, path: watch.path, watcher: register(watch))
        }
        if let intent, intent.watcher != .session { unansweredWatches[id] = intent }
        perform(
            machine.submit(
                SessionRequest(id: id, type: type, body: body, watch: intent), now: now))
    }

    /// Completes a request whose task was cancelled.
    func withdraw(_ id: RequestID) {
        loop.assertInEventLoop()
        guard waiters[id] != nil else { return }
        if let watch = unansweredWatches.removeValue(forKey: id) {
            watchers.removeValue(forKey: watch.watcher)
        }
        perform(machine.withdraw(id))
    }

    /// Removes watches from the server, and after its reply from the session.
    func removeWatches(
        _ id: RequestID, _ kind: WatchKind, at path: Path, _ body: [UInt8], alsoOffline: Bool,
        waiter: @escaping Waiter
    ) {
        submit(id, .removeWatches, body, watch: nil) { reply in
            let isOffline = alsoOffline && reply.error == .connectionLoss
            if reply.error == .ok || isOffline {
                for id in self.machine.forgetWatches(kind, at: path) {
                    self.watchers.removeValue(forKey: id)?.onRemoval?()
                }
            }
            waiter(isOffline ? SessionReply(error: .ok) : reply)
        }
    }

    /// Ends a persistent watch whose watcher has gone.
    func endWatch(_ kind: WatchIntent.Kind, at path: Path, _ token: WatchToken) {
        loop.assertInEventLoop()
        guard let id = token.watcher, watchers.removeValue(forKey: id) != nil else { return }
        perform(
            machine.endWatch(WatchIntent(kind: kind, path: path, watcher: id), now: now))
    }

    func addCredential(_ id: RequestID, _ packet: AuthPacket, waiter: @escaping Waiter) {
        loop.assertInEventLoop()
        waiters[id] = waiter
        perform(machine.addCredential(id, packet, now: now))
    }

    func close(waiter: @escaping Waiter) {
        loop.assertInEventLoop()
        let id = nextRequest()
        waiters[id] = waiter
        perform(machine.close(id, now: now))
    }

    private func register(_ watch: NewWatch) -> WatcherID {
        guard let watcher = watch.watcher else { return .session }
        lastWatcher += 1
        let id = WatcherID(lastWatcher)
        watchers[id] = Registration(
            watcher: watcher, isLasting: watch.kind.isLasting, onRemoval: watch.onRemoval)
        watch.token?.watcher = id
        return id
    }

    // MARK: Events of the connection

    func receivedFrame(_ frame: [UInt8], _ attempt: AttemptID) {
        loop.assertInEventLoop()
        let effects = machine.receivedFrame(frame, attempt, now: now)
        // Callers whose requests fail now read the reason from the status.
        if machine.loginFailure != nil { report() }
        run(effects)
    }

    /// Ends the handling of one read: all data that its frames led to is sent in one write.
    func finishedReading() { finish() }

    func connectionLost(_ attempt: AttemptID, _ reason: String) {
        loop.assertInEventLoop()
        if attempt == machine.attempt { failure = reason }
        let effects = machine.connectionLost(attempt, now: now)
        // Callers whose requests fail now read the reason from the status.
        report()
        perform(effects)
    }

    private func dialed(_ channel: any Channel, _ attempt: AttemptID) {
        let effects = machine.dialed(attempt, now: now)
        // The session has given up this attempt in the meantime.
        guard !effects.isEmpty else { return channel.close(promise: nil) }
        self.channel = channel
        perform(effects)
    }

    // MARK: Effects

    private func perform(_ effects: [SessionEffect]) {
        run(effects)
        finish()
    }

    private func finish() {
        if hasUnflushed {
            hasUnflushed = false
            channel?.flush()
        }
        scheduleDeadline()
        report()
    }

    /// Publishes the state of the session.
    private func report() {
        let failure = machine.state == .authFailed ? machine.loginFailure : failure
        onProgress(
            SessionStatus(
                state: machine.state, session: machine.sessionID, server: machine.server,
                grantedTimeout: machine.grantedTimeout,
                failure: machine.state.isConnected ? nil : failure))
    }

    private func run(_ effects: [SessionEffect]) {
        for effect in effects {
            switch effect {
            case .dial(let address, let attempt): dial(address, attempt)
            case .lookUp(let service): lookUp(service)
            case .ask(let address, let attempt): ask(address, attempt)
            case .check(let address, let attempt): check(address, attempt)
            case .kerberos(let token, let attempt): stepKerberos(token, attempt)
            case .send(let frame):
                guard let channel else { continue }
                channel.write(channel.allocator.buffer(bytes: frame), promise: nil)
                hasUnflushed = true
            case .hangUp:
                // No request before `closeSession` is cut off here: the server has already replied
                // to it.
                channel?.close(promise: nil)
                channel = nil
            case .completed(let id, let reply): complete(id, reply)
            case .notified(let event, let ids): tell(ids, of: event)
            case .changed(let state): onEvent(.state(state))
            case .roundFailed: onEvent(.noServerReached)
            }
        }
    }

    private func complete(_ id: RequestID, _ reply: SessionReply) {
        if let watch = unansweredWatches.removeValue(forKey: id),
            !WatchRegistry.isLeft(watch.kind, error: reply.error)
        {
            watchers.removeValue(forKey: watch.watcher)
        }
        waiters.removeValue(forKey: id)?(reply)
    }

    private func tell(_ ids: [WatcherID], of event: WatchEvent) {
        for id in ids {
            guard id == .session else {
                watchers[id]?.watcher(event)
                if event.kind == .sessionEnded || watchers[id]?.isLasting == false {
                    watchers.removeValue(forKey: id)
                }
                continue
            }
            // The session's listener learns about the end from the new state.
            if event.kind != .sessionEnded { onEvent(.watch(event)) }
        }
    }

    /// Asks DNS for the servers of a name, and reports them.
    private func lookUp(_ service: String) {
        if machine.server == nil { failure = "no DNS server has answered yet" }
        // The resolver of the system blocks its thread.
        NIOThreadPool.singleton.runIfActive(eventLoop: loop) { ServiceLookup.answer(for: service) }
            .whenComplete { [self] result in
                let answer = try? result.get()
                if machine.server == nil { failure = answer?.problem }
                let effects = machine.foundServers(answer?.servers ?? [], now: now)
                // Callers whose requests fail now read the reason from the status.
                report()
                perform(effects)
            }
    }

    /// Asks the guard about a server, on a thread that may block.
    private func check(_ address: ServerAddress, _ attempt: AttemptID) {
        let isTrusted = machine.passwordGuard?.isTrusted
        NIOThreadPool.singleton.runIfActive(eventLoop: loop) { isTrusted?(address) ?? true }
            .whenComplete { [self] result in
                let isTrusted = (try? result.get()) ?? false
                if !isTrusted, attempt == machine.attempt {
                    failure = "another program or ensemble serves at \(address)"
                }
                let effects = machine.checked(isTrusted: isTrusted, attempt, now: now)
                report()
                perform(effects)
            }
    }

    private func stepKerberos(_ token: [UInt8]?, _ attempt: AttemptID) {
        if token == nil { failure = "the KDC does not answer" }
        kerberos?.step(token, at: machine.server?.host ?? "") { [self] step in
            loop.execute { [self] in
                if attempt == machine.attempt {
                    failure = if case .unavailable(let reason) = step { reason } else { nil }
                }
                let effects = machine.kerberosStepped(step, attempt, now: now)
                report()
                perform(effects)
            }
        }
    }

    /// Connects to a server, and reports the result.
    private func dial(_ address: ServerAddress, _ attempt: AttemptID) {
        channel = nil
        connect(to: address) { ConnectionHandler(driver: self, attempt: attempt, refusal: $0) }
            .whenComplete { result in
                switch result {
                case .success(let channel): self.dialed(channel, attempt)
                case .failure(let error):
                    self.connectionLost(attempt, ConnectionFailure.text(error))
                }
            }
    }

    /// Asks a server whether it has a quorum.
    private func ask(_ address: ServerAddress, _ attempt: AttemptID) {
        let question = QuorumQuestion { [self] in
            perform(machine.foundQuorum(at: address, attempt, now: now))
        }
        let patience = TimeAmount.milliseconds(max(machine.dialPatience, 1))
        let handler = NIOLoopBound(question, eventLoop: loop)
        connect(to: address) { _ in handler.value }
            .whenSuccess { channel in
                channel.writeAndFlush(ByteBuffer(string: QuorumQuestion.word), promise: nil)
                let alarm = self.loop.scheduleTask(in: patience) { channel.close(promise: nil) }
                channel.closeFuture.whenComplete { _ in alarm.cancel() }
            }
    }

    /// Resolves the host name, and tries each of its addresses, with TLS if the client uses it.
    private func connect(
        to address: ServerAddress,
        _ handler: @escaping @Sendable (SecureDialing.Refusal) -> some ChannelHandler
    ) -> EventLoopFuture<any Channel> {
        let patience = TimeAmount.milliseconds(max(machine.dialPatience, 1))
        let contents = secure?.contents(on: loop) ?? loop.makeSucceededFuture(nil)
        return contents.flatMap { [loop] contents in
            ClientBootstrap(group: loop)
                .connectTimeout(patience)
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let pipeline = channel.pipeline.syncOperations
                        let refusal = SecureDialing.Refusal(nil)
                        if let contents {
                            try pipeline.addHandler(
                                SecureDialing.handler(contents, address.host, refusal))
                        }
                        try pipeline.addHandler(handler(refusal))
                    }
                }
                .connect(host: address.host, port: address.port)
        }
        .hop(to: loop)
    }

    private func scheduleDeadline() {
        let next = machine.nextDeadline
        guard next != deadlineAt else { return }
        // If the deadline moves to a later time, keep the earlier timer; it sets the next one when
        // it fires. Each request moves the next ping, and a new timer costs more than one needless
        // call.
        if let next, let deadlineAt, next > deadlineAt, deadline != nil { return }
        deadline?.cancel()
        deadline = nil
        deadlineAt = next
        guard let next else { return }
        let wait = TimeAmount.milliseconds(max(next - now, 0))
        deadline = loop.scheduleTask(in: wait) { self.deadlineCame() }
    }

    private func deadlineCame() {
        deadline = nil
        deadlineAt = nil
        let awaitedTicket = machine.awaitsTicket
        let effects = machine.hitDeadline(now: now)
        if effects.contains(.hangUp), !awaitedTicket { failure = "the server does not answer" }
        report()
        perform(effects)
    }
}
