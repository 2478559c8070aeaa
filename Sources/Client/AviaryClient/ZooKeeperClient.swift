import AviaryJute
import AviaryRecords
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// A client of a ZooKeeper ensemble, with one session.
///
/// The client moves the session to another server when it loses the connection. The server performs
/// requests in the order of the calls, and answers them in this order. While the client has no
/// connection, requests wait until the client has tried every server once.
///
/// All requests throw `ZooKeeperError`. These codes can come from any request:
/// - `connectionLoss`: the connection was lost before the reply came, or no server could be
///   reached. The client never repeats a request.
/// - `cancelled`: the task was cancelled. The call returns at once.
/// - `closed`: the program has closed this client.
/// - `sessionExpired`: the session has ended, and its ephemeral znodes are deleted.
/// - `authFailed`: a server rejected a credential or the login, and the session has ended.
/// - `throttledOp`: too many requests or watches are outstanding.
/// - `badArguments`: no znode can have the path of the request.
/// - `marshallingError`: the server could not read the request, or the client could not read the
///   reply.
///
/// The error says whether the server may have performed the request
/// (`ZooKeeperError.mayHaveBeenPerformed`).
///
/// A session lasts until `close()`, also when the program no longer refers to the client.
public final class ZooKeeperClient: Sendable {
    let driver: SessionDriver
    private let chroot: Chroot
    private let progress: NIOLockedValueBox<SessionStatus>
    private let hub: EventHub

    /// A new stream of the session's events, from this moment until the session ends.
    ///
    /// Each access creates a separate stream. A stream keeps at most 1,024 unread events and drops
    /// the oldest ones.
    public var events: AsyncStream<ClientEvent> { hub.subscribe() }
    /// The session's state, id, server and timeout at this moment.
    public var status: SessionStatus { progress.withLockedValue { $0 } }
    /// The same as `status`.
    package var current: SessionStatus { status }

    /// Creates a client that starts to connect at once.
    ///
    /// `servers` has the form `host:port,host:port/chroot`. Requests wait for the connection, so
    /// there is no need to wait for it before the first request. Throws `badArguments` if `servers`
    /// or the TLS settings cannot be used.
    public convenience init(
        _ servers: String, options: Options = Options()
    ) throws(ZooKeeperError) {
        try self.init(try ConnectString(servers), options: options)
    }

    /// Creates a client that starts to connect at once.
    ///
    /// The client calls `onEvent` on its event loop, before it delivers replies that come after the
    /// event, so `onEvent` must not block. Throws `badArguments` if the TLS settings cannot be used.
    public convenience init(
        _ connectString: ConnectString, options: Options,
        onEvent: (@Sendable (ClientEvent) -> Void)? = nil
    ) throws(ZooKeeperError) {
        var secure: SecureDialing?
        if let tls = options.tls { secure = try SecureDialing(tls) }
        self.init(connectString, options, secure, onEvent)
    }

    /// Creates a client without TLS and login that starts to connect at once.
    ///
    /// The `timeout` of the session is in milliseconds.
    package convenience init(
        _ connectString: ConnectString, timeout: Int32 = 30_000, isReadOnlyAllowed: Bool = false,
        onEvent: (@Sendable (ClientEvent) -> Void)? = nil
    ) {
        var options = Options()
        options.sessionTimeout = .milliseconds(timeout)
        options.allowsReadOnly = isReadOnlyAllowed
        self.init(connectString, options, nil, onEvent)
    }

    private init(
        _ connectString: ConnectString, _ options: Options, _ secure: SecureDialing?,
        _ onEvent: (@Sendable (ClientEvent) -> Void)?
    ) {
        var machine = SessionMachine(
            SessionMachine.Settings(
                servers: connectString.servers, service: connectString.service,
                timeout: options.timeout, isReadOnlyAllowed: options.allowsReadOnly,
                login: options.login, earlyAttempt: options.earlyAttempt?.wholeMilliseconds,
                seed: UInt64.random(in: 0...UInt64.max)))
        machine.passwordGuard = options.passwordGuard
        if let password = options.password {
            let packet = AuthPacket(scheme: "digest", auth: Array(password.utf8))
            machine.credentials.append(.init(packet: packet, waiter: nil))
        }
        let hub = EventHub()
        let chroot = connectString.chroot
        let progress = NIOLockedValueBox(
            SessionStatus(
                state: .connecting, session: .none, server: nil,
                grantedTimeout: Int64(options.timeout)))
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let driver = SessionDriver(loop: loop, machine: machine, secure: secure) { event in
            let event = event.relative(to: chroot)
            if case .state(let state) = event { progress.withLockedValue { $0.state = state } }
            onEvent?(event)
            hub.publish(event)
        } onProgress: { new in
            progress.withLockedValue { $0 = new }
        }
        self.driver = driver
        self.chroot = chroot
        self.progress = progress
        self.hub = hub
        loop.execute { driver.start() }
    }

    /// Waits until a server serves the session.
    ///
    /// This is useful after `connectionLoss`, before the request is repeated. Throws `connectionLoss`
    /// when `patience` has passed, and `sessionExpired`, `authFailed` or `closed` if the session has
    /// ended.
    public func waitForConnection(
        patience: Duration = .seconds(15)
    ) async throws(ZooKeeperError) {
        try await waitUntilConnected(patience: patience, isPersistent: true)
    }

    /// Waits until a server serves the session.
    ///
    /// Throws `connectionLoss` when `patience` has passed, or as soon as the client has tried every
    /// server without success. With `isPersistent` the call continues to wait in the second case.
    package func waitUntilConnected(
        patience: Duration, isPersistent: Bool = false
    ) async throws(ZooKeeperError) {
        let (events, continuation) = hub.subscription()
        if try isConnected() { return }
        let milliseconds = min(patience.wholeMilliseconds, 1 << 40)
        let alarm = driver.loop.scheduleTask(in: .milliseconds(milliseconds)) {
            continuation.finish()
        }
        defer { alarm.cancel() }
        for await event in events {
            if try isConnected() { return }
            if event == .noServerReached, !isPersistent { break }
        }
        if try isConnected() { return }
        if Task.isCancelled { throw ZooKeeperError(.cancelled) }
        throw ZooKeeperError(.connectionLoss, cause: status.failure)
    }

    private func isConnected() throws(ZooKeeperError) -> Bool {
        switch status.state {
        case .connected, .connectedReadOnly: return true
        case .connecting: return false
        case .expired: throw ZooKeeperError(.sessionExpired)
        case .authFailed: throw ZooKeeperError(.authFailed, cause: status.failure)
        case .closed: throw ZooKeeperError(.closed)
        }
    }

    /// Ends the session; the ensemble then deletes the session's ephemeral znodes.
    ///
    /// The call waits at most 2 s for the server's reply, also in a cancelled task. If no server
    /// can be reached, the ephemeral znodes stay until the session expires. Later requests throw
    /// `closed`.
    public func close() async {
        let driver = driver
        _ = await withCheckedContinuation { continuation in
            driver.loop.execute { driver.close { continuation.resume(returning: $0) } }
        }
    }

    /// Adds a credential to the session.
    ///
    /// `addAuth(scheme:_:)` describes it.
    package func addAuth(scheme: ByteString, auth: [UInt8]) async throws(ZooKeeperError) {
        let packet = AuthPacket(scheme: scheme, auth: auth)
        _ = try await answered(path: nil) { driver, id, waiter in
            driver.addCredential(id, packet, waiter: waiter)
        }
    }
}

// Shared parts of the operations.
extension ZooKeeperClient {
    /// Returns the path on the server for a path of the caller.
    ///
    /// With `isPrefix` the server appends a number to it.
    func absolute(_ path: Path, isPrefix: Bool = false) -> Path {
        let whole = chroot.absolute(path)
        // A number after the chroot itself would make a sibling of it.
        guard isPrefix, path == .root, whole != .root else { return whole }
        return Path(whole.bytes + [UInt8(ascii: "/")])
    }
    /// Returns the path of the caller for a path on the server.
    func relative(_ path: Path) -> Path { chroot.relative(path) }

    /// Throws `badArguments` if no znode can have this path.
    ///
    /// With a chroot, the server would find another znode: the path `x` would lead to a sibling of the
    /// chroot. With `isPrefix` the server appends a number to the path.
    func check(
        _ path: Path, isPrefix: Bool = false, operation: Int? = nil
    ) throws(ZooKeeperError) {
        let whole = isPrefix ? Path(path.bytes + [UInt8(ascii: "0")]) : path
        guard !whole.isValid else { return }
        throw ZooKeeperError(
            .badArguments, "not the path of a znode, which looks like /app/config", path: path,
            operation: operation)
    }

    /// Sends one request and waits for its reply.
    ///
    /// `path` is the caller's path. With `isPrefix` the server appends a number to it. The path in
    /// `watch` is the path on the server.
    func call(
        _ type: OpCode, path: Path?, isPrefix: Bool = false, watch: NewWatch? = nil,
        _ encode: (inout JuteWriter) -> Void
    ) async throws(ZooKeeperError) -> [UInt8] {
        if let path { try check(path, isPrefix: isPrefix) }
        var writer = JuteWriter()
        encode(&writer)
        let body = writer.copyBytes()
        let chroot = chroot
        var watch = watch
        if let watcher = watch?.watcher {
            watch?.watcher = { watcher($0.relative(to: chroot)) }
        }
        let sent = watch
        return try await answered(path: path) { driver, id, waiter in
            driver.submit(id, type, body, watch: sent, waiter: waiter)
        }
    }

    /// Begins a request on the event loop, and returns the record of its reply.
    ///
    /// The call returns at once when its task is cancelled.
    func answered(
        path: Path?,
        _ begin:
            @escaping @Sendable (SessionDriver, RequestID, @escaping SessionDriver.Waiter) -> Void
    ) async throws(ZooKeeperError) -> [UInt8] {
        let driver = driver
        let id = driver.nextRequest()
        let isCancelled = NIOLockedValueBox(false)
        let reply = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                driver.loop.execute {
                    guard !isCancelled.withLockedValue({ $0 }) else {
                        return continuation.resume(returning: SessionReply(error: .cancelled))
                    }
                    begin(driver, id) { continuation.resume(returning: $0) }
                }
            }
        } onCancel: {
            // If the request has not begun yet, it sees the mark.
            isCancelled.withLockedValue { $0 = true }
            driver.loop.execute { driver.withdraw(id) }
        }
        guard reply.error == .ok else {
            let hasTried = reply.error == .connectionLoss && !reply.mayHaveBeenPerformed
            throw ZooKeeperError(
                reply.error, path: path, mayHaveBeenPerformed: reply.mayHaveBeenPerformed,
                cause: hasTried || reply.error == .authFailed ? status.failure : nil)
        }
        return reply.body
    }

    /// Decodes the record of a reply.
    ///
    /// Throws `marshallingError` if the reply does not contain the record.
    func decode<Value>(
        _ body: [UInt8], path: Path?,
        _ read: (inout JuteReader) throws(JuteError) -> Value
    ) throws(ZooKeeperError) -> Value {
        let bytes = body.rawSpan
        var reader = JuteReader(bytes)
        do throws(JuteError) {
            return try read(&reader)
        } catch {
            throw ZooKeeperError(
                .marshallingError, "the server's reply cannot be read", path: path,
                mayHaveBeenPerformed: true)
        }
    }
}
