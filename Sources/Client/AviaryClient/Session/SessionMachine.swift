internal import AviaryDigestMD5
internal import AviaryRecords
internal import DequeModule

/// The state machine of a client session.
///
/// It decides which server to try, what to send and when, when to leave a server, which request a
/// reply belongs to, and which requests are lost.
///
/// The machine does no I/O. Its caller passes the time as monotonic milliseconds, and performs the
/// returned effects in their order. `SessionMachine+Dialing.swift` contains the connection to a
/// server, `SessionMachine+Service.swift` the list of servers in DNS, `SessionMachine+Login.swift` the
/// login, `SessionMachine+Guard.swift` the protection of passwords,
/// `SessionMachine+Frames.swift` the frames, `SessionMachine+Search.swift` the way back from a
/// read-only server, and `SessionMachine+Withdrawal.swift` the end of requests and watches that the
/// caller gives up.
package struct SessionMachine: Sendable {
    /// The settings of a session.
    package struct Settings: Equatable, Sendable {
        /// The servers to try.
        ///
        /// If the list is empty, and there is no `service`, the session never connects.
        package var servers: [ServerAddress]
        /// The DNS name whose SRV records list the servers; nil if `servers` lists them.
        package var service: String?
        /// The session timeout to ask for, in milliseconds; the server may grant another one.
        package var timeout: Int32
        /// Whether the session may use a server that has no quorum and serves only reads.
        package var isReadOnlyAllowed: Bool
        /// The user as whom each connection logs in; nil if the connections do not log in.
        package var login: ZooKeeperClient.Login?
        /// The maximum number of requests that are queued or in flight.
        ///
        /// Further requests fail at once.
        package var outstandingMax: Int
        /// The milliseconds for each of the first half of the servers, until there is a session.
        package var earlyAttempt: Int64?
        /// The seed for the order of the servers and for the pauses between rounds.
        package var seed: UInt64

        /// Creates settings; the default timeout is the one of Apache's zkCli.
        package init(
            servers: [ServerAddress], service: String? = nil, timeout: Int32 = 30_000,
            isReadOnlyAllowed: Bool = false, login: ZooKeeperClient.Login? = nil,
            outstandingMax: Int = 10_000, earlyAttempt: Int64? = nil, seed: UInt64 = 0
        ) {
            self.servers = servers
            self.service = service
            self.timeout = timeout
            self.isReadOnlyAllowed = isReadOnlyAllowed
            self.login = login
            self.outstandingMax = outstandingMax
            self.earlyAttempt = earlyAttempt
            self.seed = seed
        }
    }

    enum Phase: Equatable {
        case idle
        /// All servers were tried; the next round begins at `until`.
        case resting(until: Int64)
        case dialing(deadline: Int64)
        case handshaking(deadline: Int64)
        /// The server has granted the session, and the client proves who it is.
        case loggingIn(deadline: Int64)
        case serving(since: Int64)
        case ended(SessionState)
    }

    /// A request without a reply.
    ///
    /// Replies come in the order of the requests.
    struct InFlight {
        var xid: Xid
        var id: RequestID
        var type: OpCode
        var watch: WatchIntent?
        /// Whether the caller no longer waits for the reply.
        var isWithdrawn = false
    }

    /// A credential from `addAuth`, which the client sends to each new server.
    struct Credential {
        var packet: AuthPacket
        /// The `addAuth` call that waits for the first reply.
        var waiter: RequestID?
    }

    /// The maximum number of credentials of a session.
    ///
    /// The protocol cannot remove a credential.
    static let credentialsMax = 64
    /// How long `close` waits for the server's reply, in milliseconds.
    static let goodbyePatience: Int64 = 2_000
    /// The longest time between a request and the next ping, in milliseconds, for any session
    /// timeout.
    static let silenceMax: Int64 = 10_000

    let settings: Settings
    var phase = Phase.idle
    var generator: SeededGenerator
    /// The servers in the order in which the client tries them.
    var order: [ServerAddress]
    /// The index in `order` of the server that the client uses or tries; -1 if it is not in the list.
    var position = -1
    /// The server that the client uses or tries to reach; nil before the first attempt.
    package internal(set) var server: ServerAddress?
    /// The question to DNS, if the servers come from there.
    var question = ServiceQuestion.none
    /// The number of servers to try before the round has failed.
    var attemptsLeft: Int
    /// The last pause between two rounds, in milliseconds; 0 after a successful connection.
    var pause: Int64 = 0
    var attempt = AttemptID(0)

    var session = SessionID.none
    var password: [UInt8]
    /// The session timeout in milliseconds: the granted one, or before that the requested one.
    var timeout: Int64
    var lastZxid = Zxid.zero
    var lastXid: Int32 = 0
    var lastSent: Int64 = 0
    var lastReceived: Int64 = 0
    var isPingOutstanding = false

    var waiting: Deque<SessionRequest> = []
    var inFlight: Deque<InFlight> = []
    var credentials: [Credential] = []
    var passwordGuard: PasswordGuard?
    var guardStep = GuardStep.done(key: nil)
    /// The indices in `credentials` of the auth packets without a reply on this connection.
    var authInFlight: Deque<Int> = []
    /// The xid of the last step of the login, and the client's answer to the server's challenge.
    var loginXid = Xid(0)
    var loginAnswer: DigestMD5Answer?
    /// The progress of the last login with Kerberos, and why it has ended the session.
    var kerberosWait: KerberosWait?
    var loginFailure: String?
    var nonces: NonceGenerator
    /// The search for a server with a quorum, while the session is read-only.
    var search = QuorumSearch()
    var watches = WatchRegistry()
    /// When the client stops waiting for the reply to `closeSession`; nil if it has not sent one.
    var goodbyeDeadline: Int64?

    /// Creates a session that has not started.
    package init(_ settings: Settings) {
        self.settings = settings
        self.generator = SeededGenerator(seed: settings.seed)
        self.nonces = NonceGenerator(seed: settings.seed)
        self.order = settings.servers.shuffled(using: &self.generator)
        self.attemptsLeft = settings.servers.count
        self.password = [UInt8](repeating: 0, count: 16)
        self.timeout = Int64(max(settings.timeout, 1))
    }

    /// The state of the session.
    package var state: SessionState {
        switch phase {
        case .idle, .resting, .dialing, .handshaking, .loggingIn: .connecting
        case .serving: isReadOnly ? .connectedReadOnly : .connected
        case .ended(let state): state
        }
    }
    var isReadOnly = false

    /// The session's id; `.none` until a server has granted the session.
    package var sessionID: SessionID { session }
    /// The session timeout in milliseconds: the granted one, or before that the requested one.
    package var grantedTimeout: Int64 { timeout }

    /// Starts the session: the client dials the first server.
    package mutating func start(now: Int64) -> [SessionEffect] {
        guard case .idle = phase else { return [] }
        var effects: [SessionEffect] = []
        beginRound(now: now, &effects)
        return effects
    }

    /// Sends a request, or queues it until a server serves the session.
    ///
    /// The request fails at once if the session has ended or too many requests are outstanding.
    package mutating func submit(_ request: SessionRequest, now: Int64) -> [SessionEffect] {
        if case .ended(let state) = phase { return [.completed(request.id, Self.reply(of: state))] }
        guard goodbyeDeadline == nil else {
            return [.completed(request.id, Self.reply(of: .closed))]
        }
        let isOverfull = waiting.count + inFlight.count >= settings.outstandingMax
        if isOverfull || (request.watch != nil && watches.isFull) {
            return [.completed(request.id, SessionReply(error: .throttledOp))]
        }
        guard case .serving = phase else {
            waiting.append(request)
            return []
        }
        var effects: [SessionEffect] = []
        send(request, now: now, &effects)
        return effects
    }

    /// Adds a credential and sends it to the current server and to all later ones.
    package mutating func addCredential(
        _ id: RequestID, _ packet: AuthPacket, now: Int64
    ) -> [SessionEffect] {
        if case .ended(let state) = phase { return [.completed(id, Self.reply(of: state))] }
        guard credentials.count < Self.credentialsMax else {
            return [.completed(id, SessionReply(error: .throttledOp))]
        }
        credentials.append(Credential(packet: packet, waiter: id))
        guard case .serving = phase else { return [] }
        var effects: [SessionEffect] = []
        sendCredential(at: credentials.count - 1, now: now, &effects)
        return effects
    }

    /// Ends the session.
    ///
    /// The server then deletes the ephemeral znodes. Without a server they stay until the session
    /// expires.
    package mutating func close(_ id: RequestID, now: Int64) -> [SessionEffect] {
        var effects: [SessionEffect] = []
        switch phase {
        case .ended:
            effects.append(.completed(id, SessionReply(error: .ok)))
        case .serving where goodbyeDeadline == nil:
            let goodbye = SessionRequest(id: id, type: .closeSession, body: [])
            send(goodbye, now: now, &effects)
            goodbyeDeadline = now + Self.goodbyePatience
        case .idle, .resting, .dialing, .handshaking, .loggingIn, .serving:
            end(.closed, &effects)
            effects.append(.completed(id, SessionReply(error: .ok)))
        }
        return effects
    }

    /// Returns the reply to requests of a session that has ended.
    static func reply(of state: SessionState) -> SessionReply {
        switch state {
        case .expired: SessionReply(error: .sessionExpired)
        case .authFailed: SessionReply(error: .authFailed)
        case .closed: SessionReply(error: .closed)
        case .connecting, .connected, .connectedReadOnly: SessionReply(error: .connectionLoss)
        }
    }

    /// Ends the session permanently, with the final state `state`.
    mutating func end(_ state: SessionState, _ effects: inout [SessionEffect]) {
        switch phase {
        case .dialing, .handshaking, .loggingIn, .serving: effects.append(.hangUp)
        case .idle, .resting, .ended: break
        }
        phase = .ended(state)
        goodbyeDeadline = nil
        // Report the state first, so that callers whose requests fail can already see it.
        effects.append(.changed(state))
        let reply = Self.reply(of: state)
        // `closeSession` succeeds even if no reply came.
        failInFlight(with: reply, &effects)
        failWaiting(with: reply, &effects)
        failCredentialWaiters(with: reply, &effects)
        for (path, watchers) in watches.removeAll() {
            let event = WatchEvent(kind: .sessionEnded, path: path, zxid: Zxid(-1))
            effects.append(.notified(event, watchers))
        }
    }

    /// Completes the requests that were sent: the server may have performed them.
    mutating func failInFlight(with reply: SessionReply, _ effects: inout [SessionEffect]) {
        var reply = reply
        reply.mayHaveBeenPerformed = true
        for request in inFlight where !request.isWithdrawn {
            let isGoodbye = request.type == .closeSession
            effects.append(.completed(request.id, isGoodbye ? SessionReply(error: .ok) : reply))
        }
        inFlight.removeAll()
    }

    /// Completes the requests that were never sent.
    mutating func failWaiting(with reply: SessionReply, _ effects: inout [SessionEffect]) {
        for request in waiting { effects.append(.completed(request.id, reply)) }
        waiting.removeAll()
    }

    mutating func failCredentialWaiters(
        with reply: SessionReply, _ effects: inout [SessionEffect]
    ) {
        var reply = reply
        // The client keeps the credential for the next server.
        reply.mayHaveBeenPerformed = reply.error == .connectionLoss
        for place in credentials.indices {
            if let waiter = credentials[place].waiter { effects.append(.completed(waiter, reply)) }
            credentials[place].waiter = nil
        }
    }
}
