internal import NIOCore
internal import NIOPosix
internal import ServerHosts

/// One connection from a server to another one.
///
/// It belongs to one event loop.
final class ServerLink {
    /// One of the two ends.
    private struct End {
        var channel: (any Channel)?
        /// What came from this end and is not passed on yet.
        var received: [ByteBuffer] = []
        var isClosed = false
    }

    /// The time between two attempts to reach the receiver.
    private static let pause = TimeAmount.milliseconds(20)

    private let port: DetouredPort
    private let target: () -> Int
    private let isCut: (Int) -> Bool
    private let onEnd: (ObjectIdentifier) -> Void
    private var sender: Int?
    private var isDialing = false
    /// How often the link still tries to reach the receiver.
    private var attemptsLeft = 50
    private var caller: End
    private var called = End()

    /// `target` returns the port where the receiver listens now, and `isCut` whether it is parted from
    /// the server with the given id.
    init(
        at port: DetouredPort, _ channel: any Channel,
        _ target: @escaping () -> Int,
        isCut: @escaping (Int) -> Bool, onEnd: @escaping (ObjectIdentifier) -> Void
    ) {
        self.port = port
        self.target = target
        self.isCut = isCut
        self.onEnd = onEnd
        caller = End(channel: channel)
    }

    /// Returns the handler for the channel of one end.
    func handler(isCaller: Bool) -> any ChannelHandler { EndHandler(self, isCaller: isCaller) }

    fileprivate func received(_ bytes: ByteBuffer, fromCaller: Bool) {
        if fromCaller { caller.received.append(bytes) } else { called.received.append(bytes) }
        pass()
    }

    fileprivate func closed(byCaller: Bool) {
        if byCaller { caller.isClosed = true } else { called.isClosed = true }
        pass()
    }

    /// Passes on what has come, unless the servers are parted.
    func pass() {
        if sender == nil { identify() }
        guard let sender, !isCut(sender) else { return }
        guard let channel = called.channel else {
            if !isDialing {
                isDialing = true
                dial()
            }
            return
        }
        // A write can end a connection at once, and then `closed` changes the ends.
        let (fromCaller, fromCalled) = (caller, called)
        (caller.received, called.received) = ([], [])
        if fromCaller.isClosed || fromCalled.isClosed { onEnd(ObjectIdentifier(self)) }
        ServerLink.pass(fromCaller, to: channel)
        if let channel = fromCaller.channel { ServerLink.pass(fromCalled, to: channel) }
    }

    private static func pass(_ end: End, to channel: any Channel) {
        for bytes in end.received { channel.write(bytes, promise: nil) }
        guard end.isClosed else { return channel.flush() }
        // A channel that has just connected sends a moment later, and `close` would drop the bytes.
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in channel.close(promise: nil) }
    }

    /// Reads which server has opened the connection.
    private func identify() {
        let bytes = caller.received.flatMap { Array($0.readableBytesView) }
        switch Caller.find(in: bytes, at: port) {
        case .server(let id): sender = Int(id)
        // No server has this id, so the connection is never cut.
        case .unknown: sender = -1
        case .incomplete:
            guard caller.isClosed else { return }
            sender = -1
        }
    }

    /// Connects to the receiver.
    ///
    /// A follower can come a moment before the leader listens. It would try again if no program listened
    /// here, so the link tries for it.
    private func dial() {
        guard let loop = caller.channel?.eventLoop else { return }
        attemptsLeft -= 1
        let this = NIOLoopBound(self, eventLoop: loop)
        ClientBootstrap(group: loop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        this.value.handler(isCaller: false))
                }
            }
            .connect(host: "127.0.0.1", port: target())
            .whenComplete { result in
                switch result {
                case .success(let channel):
                    this.value.called.channel = channel
                    this.value.isDialing = false
                    this.value.pass()
                case .failure:
                    loop.scheduleTask(in: ServerLink.pause) { this.value.dialAgain() }
                }
            }
    }

    private func dialAgain() {
        isDialing = false
        if attemptsLeft > 0, !caller.isClosed { return pass() }
        caller.channel?.close(promise: nil)
        onEnd(ObjectIdentifier(self))
    }
}

/// Gives a link the bytes of one of its ends.
private final class EndHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let link: ServerLink
    private let isCaller: Bool

    init(_ link: ServerLink, isCaller: Bool) {
        self.link = link
        self.isCaller = isCaller
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        link.received(unwrapInboundIn(data), fromCaller: isCaller)
    }

    func channelInactive(context: ChannelHandlerContext) { link.closed(byCaller: isCaller) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
