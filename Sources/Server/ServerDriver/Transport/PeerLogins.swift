import AviaryKerberos
import AviaryRecords
import NIOCore
import ServerCore

/// The passwords and keys for logins between servers.
struct PeerLogins {
    /// The users that may dial this server, and their passwords.
    let users: [String: String]
    /// Whether a server that dials must log in.
    let isDemanded: Bool
    /// The user and password with which this server logs in when it dials; nil if it does not log
    /// in.
    let own: (user: String, password: String)?
    /// The time limit of a login.
    let patience: TimeAmount
    /// The keys and tickets; nil if the server does not use Kerberos.
    var kerberos: ServerKerberos?

    /// Adds the login to an accepted connection, after TLS.
    func accepted(
        _ channel: any Channel, _ port: PeerPort, members: Membership?,
        refused: @escaping (String) -> Void
    ) throws {
        var admission = kerberos?.peers?.admission
        admission?.hosts = members?.members.flatMap(\.quorumEndpoints).map(\.host.description) ?? []
        let login = AcceptedLogin(
            users: users, admission: admission, isRequired: isDemanded,
            afterGreeting: port == .election)
        try channel.pipeline.syncOperations.addHandler(
            AcceptedLoginHandler(login, kerberos, patience: patience, refused: refused))
    }

    /// Adds the login to a dialed connection, after TLS.
    func dialed(
        _ channel: any Channel, _ port: PeerPort, at endpoint: Endpoint,
        refused: @escaping (String) -> Void
    ) throws {
        guard let login = mechanism(at: endpoint) else { return }
        try channel.pipeline.syncOperations.addHandler(
            DialedLoginHandler(login, greetsFirst: port == .election, patience: patience) {
                if let kerberos { kerberos.tickets?.doubt(kerberos.service(at: endpoint)) }
                refused($0)
            })
    }

    /// Calls `ended` at the end of a dialed Kerberos login, or at once if there is none.
    ///
    /// If the other server refuses the ticket, it may have a new key. Then the connection closes without
    /// an event, and `redial` is called instead, when the KDC has answered.
    func afterTicket(
        on channel: any Channel, at endpoint: Endpoint, ended: @escaping () -> Void,
        redial: @escaping () -> Void
    ) {
        guard let kerberos, let tickets = kerberos.tickets,
            let login = try? channel.pipeline.syncOperations.handler(type: DialedLoginHandler.self),
            login.isUnderWay
        else { return ended() }
        let loop = channel.eventLoop
        login.waiter = { isRejected in
            guard isRejected else { return ended() }
            let done = kerberos.gate.passing(to: loop) { (_: Void) in redial() }
            tickets.afterRenewal(of: kerberos.service(at: endpoint)) { done(()) }
        }
    }

    private func mechanism(at endpoint: Endpoint) -> DialedMechanism? {
        if let kerberos, let tickets = kerberos.tickets {
            let initiator = KerberosInitiator(tickets, kerberos.service(at: endpoint))
            return .kerberos(DialedKerberos(initiator, kerberos.gate))
        }
        return own.map {
            .digest(DialedLogin(user: $0.user, password: $0.password, cnonce: PeerLogins.nonce()))
        }
    }

    /// Returns letters and digits that cannot be predicted.
    static func nonce() -> [UInt8] {
        let digits = Array("0123456789abcdefghijklmnopqrstuv".utf8)
        return (0..<32).map { _ in digits[Int.random(in: digits.indices)] }
    }
}

/// Logs in on a dialed connection before any other data.
///
/// Only a greeting may come first.
final class DialedLoginHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var login: DialedMechanism
    private let greetsFirst: Bool
    private let patience: TimeAmount
    private let refused: (String) -> Void
    private var hasBegun = false
    private var isOver = false
    private var isClosing = false
    private var limit: Scheduled<Void>?
    /// Output that waits for the end of the login.
    ///
    /// It is little, because a login has a time limit.
    private var waiting: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
    /// Gets the end of the login, and whether the other server has rejected it.
    fileprivate var waiter: ((_ isRejected: Bool) -> Void)?
    /// Whether the waiter replaces this connection by another one.
    private var isReplaced = false

    fileprivate var isUnderWay: Bool { !isOver && !isClosing }

    init(
        _ login: DialedMechanism, greetsFirst: Bool, patience: TimeAmount,
        refused: @escaping (String) -> Void
    ) {
        self.login = login
        self.greetsFirst = greetsFirst
        self.patience = patience
        self.refused = refused
    }

    func channelActive(context: ChannelHandlerContext) {
        if !greetsFirst { begin(context) }
        context.fireChannelActive()
    }

    private func begin(_ context: ChannelHandlerContext) {
        hasBegun = true
        switch login {
        case .digest(let login): send(login.opening, context)
        case .kerberos: stepKerberos(nil, context)
        }
        let both = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        limit = context.eventLoop.scheduleTask(in: patience) {
            let (handler, context) = both.value
            handler.perform(handler.login.receivedNoMore(), context)
        }
    }

    private func stepKerberos(_ token: [UInt8]?, _ context: ChannelHandlerContext) {
        guard case .kerberos(let kerberos) = login else { return }
        kerberos.step(token, on: context.eventLoop) { self.perform($0, context) }
    }

    private func send(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
    }

    func write(
        context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?
    ) {
        if isOver {
            context.write(data, promise: promise)
        } else if greetsFirst, !hasBegun {
            // The greeting is the first write, and it is written as a whole.
            context.write(data, promise: promise)
            begin(context)
        } else {
            waiting.append((unwrapOutboundIn(data), promise))
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isOver else { return context.fireChannelRead(data) }
        let bytes = Array(unwrapInboundIn(data).readableBytesView)
        guard !isClosing, let action = login.received(bytes) else { return }
        if case .refuse = action { isReplaced = waiter != nil }
        perform(action, context)
    }

    private func perform(_ action: PeerLoginAction, _ context: ChannelHandlerContext) {
        guard !isClosing else { return }
        switch action {
        case .send(let bytes): send(bytes, context)
        case .check(let token): stepKerberos(token, context)
        case .refuse(let reason):
            isClosing = true
            limit?.cancel()
            refused(reason)
            if isReplaced { waiter.take()?(true) }
            context.close(promise: nil)
        case .goOn(let rest):
            limit?.cancel()
            isOver = true
            for each in waiting {
                context.write(wrapOutboundOut(each.bytes), promise: each.promise)
            }
            waiting = []
            context.flush()
            waiter.take()?(false)
            if !rest.isEmpty { context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: rest))) }
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        isClosing = true
        limit?.cancel()
        for each in waiting { each.promise?.fail(ChannelError.ioOnClosedChannel) }
        waiting = []
        waiter.take()?(false)
        if !isReplaced { context.fireChannelInactive() }
    }
}

/// Holds back all data of an accepted connection until the other server has logged in.
final class AcceptedLoginHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var login: AcceptedLogin
    private let patience: TimeAmount
    private let refused: (String) -> Void
    private var limit: Scheduled<Void>?
    private var isOver = false
    private var isRefused = false
    private let gate: LoopGate?
    private let exchange: KerberosAcceptor.Exchange?

    init(
        _ login: AcceptedLogin, _ kerberos: ServerKerberos?, patience: TimeAmount,
        refused: @escaping (String) -> Void
    ) {
        self.gate = kerberos?.gate
        self.exchange = kerberos?.peers.map { KerberosAcceptor.Exchange($0.acceptor) }
        self.login = login
        self.patience = patience
        self.refused = refused
    }

    func channelActive(context: ChannelHandlerContext) {
        let both = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        limit = context.eventLoop.scheduleTask(in: patience) {
            let (handler, context) = both.value
            handler.perform([handler.login.receivedNoMore()], context)
        }
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        // With TLS, a connection does not close at once.
        guard !isRefused else { return }
        guard !isOver else { return context.fireChannelRead(data) }
        let bytes = Array(unwrapInboundIn(data).readableBytesView)
        perform(login.received(bytes) { PeerLogins.nonce() }, context)
    }

    private func perform(_ actions: [PeerLoginAction], _ context: ChannelHandlerContext) {
        for action in actions where !isOver {
            switch action {
            case .send(let bytes):
                context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
            case .check(let token):
                let done = gate?.passing(to: context.eventLoop) { [self] in
                    perform(login.checked($0), context)
                }
                if let done { exchange?.check(token, done) }
            case .refuse(let reason):
                over()
                isRefused = true
                refused(reason)
                context.close(promise: nil)
            case .goOn(let rest):
                over()
                if !rest.isEmpty {
                    context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: rest)))
                    context.fireChannelReadComplete()
                }
            }
        }
    }

    private func over() {
        isOver = true
        limit?.cancel()
    }

    func channelInactive(context: ChannelHandlerContext) {
        // A server can greet only to ask for a call, and then close the connection. It need not
        // have had time to log in.
        if !isOver { perform([login.receivedNoMore()], context) }
        context.fireChannelInactive()
    }
}
