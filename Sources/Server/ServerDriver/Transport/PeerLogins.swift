import NIOCore
import ServerCore

/// The users and passwords for logins between servers.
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

    /// Adds the login to an accepted connection, after TLS.
    func accepted(
        _ channel: any Channel, _ port: PeerPort, refused: @escaping (String) -> Void
    ) throws {
        let login = AcceptedLogin(
            users: users, isRequired: isDemanded, afterGreeting: port == .election)
        try channel.pipeline.syncOperations.addHandler(
            AcceptedLoginHandler(login, patience: patience, refused: refused))
    }

    /// Adds the login to a dialed connection, after TLS.
    func dialed(
        _ channel: any Channel, _ port: PeerPort, refused: @escaping (String) -> Void
    ) throws {
        guard let own else { return }
        let login = DialedLogin(
            user: own.user, password: own.password, cnonce: PeerLogins.nonce())
        try channel.pipeline.syncOperations.addHandler(
            DialedLoginHandler(
                login, greetsFirst: port == .election, patience: patience, refused: refused))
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

    private var login: DialedLogin
    private let greetsFirst: Bool
    private let patience: TimeAmount
    private let refused: (String) -> Void
    private var hasBegun = false
    private var isOver = false
    private var limit: Scheduled<Void>?
    /// Output that waits for the end of the login.
    ///
    /// It is little, because a login has a time limit.
    private var waiting: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []

    init(
        _ login: DialedLogin, greetsFirst: Bool, patience: TimeAmount,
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
        send(login.opening, context)
        let both = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        limit = context.eventLoop.scheduleTask(in: patience) {
            let (handler, context) = both.value
            handler.perform(handler.login.receivedNoMore(), context)
        }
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
        if let action = login.received(bytes) { perform(action, context) }
    }

    private func perform(_ action: PeerLoginAction, _ context: ChannelHandlerContext) {
        switch action {
        case .send(let bytes): send(bytes, context)
        case .refuse(let reason):
            limit?.cancel()
            refused(reason)
            context.close(promise: nil)
        case .goOn(let rest):
            limit?.cancel()
            isOver = true
            for each in waiting {
                context.write(wrapOutboundOut(each.bytes), promise: each.promise)
            }
            waiting = []
            context.flush()
            if !rest.isEmpty { context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: rest))) }
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        limit?.cancel()
        for each in waiting { each.promise?.fail(ChannelError.ioOnClosedChannel) }
        waiting = []
        context.fireChannelInactive()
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

    init(_ login: AcceptedLogin, patience: TimeAmount, refused: @escaping (String) -> Void) {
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
        guard !isOver else { return context.fireChannelRead(data) }
        let bytes = Array(unwrapInboundIn(data).readableBytesView)
        perform(login.received(bytes) { PeerLogins.nonce() }, context)
    }

    private func perform(_ actions: [PeerLoginAction], _ context: ChannelHandlerContext) {
        for action in actions where !isOver {
            switch action {
            case .send(let bytes):
                context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
            case .refuse(let reason):
                over()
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
