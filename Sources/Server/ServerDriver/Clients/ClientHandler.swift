import Certificates
import NIOCore
import ServerCore

/// The socket's half of a client's connection: it reads, decrypts, encrypts and sends.
///
/// The class is confined to the event loop of the socket, and never touches the replica.
final class ClientHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private enum Input {
        case open
        /// The client sends no more, but the handshake thread has not handled all its bytes.
        case ending
        case ended
    }

    private let id: ConnectionID
    private let sockets: ClientSockets
    private let socket: ClientSocket
    /// The protocols of the port; nil after the first bytes.
    private var kind: ClientPortKind?
    /// The timer that closes a connection whose protocol is still unknown.
    private var detection: Scheduled<Void>?
    private var encryption: ClientEncryption?
    private var input = Input.open
    private var isClosed = false
    /// The bytes that the replica's half has got and not confirmed.
    private var unconfirmedInput = 0
    /// The bytes of replies that have left, and that the replica's half does not know of.
    private var unconfirmedOutput = 0

    init(
        _ id: ConnectionID, _ kind: ClientPortKind, _ channel: any Channel,
        in sockets: ClientSockets
    ) {
        self.id = id
        self.kind = kind
        self.sockets = sockets
        self.socket = ClientSocket(of: channel)
    }

    func report(_ event: ClientEvent) { sockets.report(event, of: id) }

    // MARK: The channel

    func channelActive(context: ChannelHandlerContext) {
        if case .unified(let tls) = kind {
            let limit = TimeAmount.milliseconds(max(1, tls.settings.detectionMilliseconds))
            detection = context.eventLoop.scheduleTask(in: limit) { [channel = socket.channel] in
                channel.close(promise: nil)
            }
        }
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        // The replica must not get requests while it lends out its output. The connection is broken anyway.
        if socket.isSending { input = .ended }
        guard input == .open else { return }
        if let encryption { return encryption.receive(bytes) }
        guard let kind = kind.take() else { return pass(bytes) }
        detection?.cancel()
        switch kind {
        case .secure(let tls): shakeHands(tls, bytes)
        case .unified(let tls) where TLSDetector.beginsHandshake(bytes):
            shakeHands(tls, bytes)
            report(.handshakeBegan)
        case .plain, .unified: pass(bytes)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) { readOn() }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed = event as? ChannelEvent { inputEnded() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { giveUp() }

    func channelInactive(context: ChannelHandlerContext) { closed() }

    /// Covers a channel that never became active.
    func handlerRemoved(context: ChannelHandlerContext) { closed() }

    private func closed() {
        guard !exchange(&isClosed, with: true) else { return }
        input = .ended
        detection?.cancel()
        encryption?.end()
        report(.closed)
    }

    // MARK: Requests

    /// Passes bytes of requests to the replica's half.
    func pass(_ bytes: ByteBuffer) {
        unconfirmedInput += bytes.readableBytes
        sockets.received(bytes.readableBytesSpan, from: id, socket.channel)
    }

    /// Reads from the socket again, unless too many bytes wait.
    func readOn() {
        switch input {
        case .open:
            if unconfirmedInput < ClientFlow.inputMax, encryption?.backlog == nil {
                socket.channel.read()
            }
        case .ending:
            guard encryption?.holdsInput != true else { return }
            input = .ended
            report(.ended)
        case .ended: break
        }
    }

    func inputEnded() {
        guard input == .open else { return }
        if encryption?.cancel() == true { return giveUp() }
        input = .ending
        readOn()
    }

    // MARK: TLS

    private func shakeHands(_ context: TLSContext, _ hello: ByteBuffer) {
        let thread = HandshakeThread.all[Int(id.rawValue) % HandshakeThread.all.count]
        encryption = ClientEncryption(
            context, hello, of: self, socket.channel, on: thread, sockets.gate)
        report(.handshakeWaits(true))
    }

    /// Sends messages of TLS itself.
    func sendRecords(_ bytes: ByteBuffer) { socket.send(bytes.readableBytesSpan) }

    func handshakeFailed(_ reason: String?) {
        if let reason { report(.handshakeFailed(reason: reason)) }
        perform(.close)
    }

    // MARK: Replies and commands

    /// Sends replies, which end with the call.
    func send(_ bytes: RawSpan) {
        if let encryption {
            // The TLS library keeps its largest output buffer, so it gets large replies in pieces.
            for start in stride(from: 0, to: bytes.byteCount, by: 64 << 10) {
                sockets.scratch.clear()
                sockets.scratch.writeBytes(bytes.extracting(start...).extracting(first: 64 << 10))
                guard let records = encryption.encrypt(sockets.scratch) else {
                    return giveUp()
                }
                sendRecords(records)
            }
        } else {
            socket.send(bytes)
        }
        let count = bytes.byteCount
        guard let unsent = socket.unsent else { return confirm(count) }
        unsent.assumeIsolated().whenSuccess { [self] in confirm(count) }
    }

    private func confirm(_ count: Int) {
        unconfirmedOutput += count
        guard unconfirmedOutput >= ClientFlow.confirmedMin else { return }
        report(.sent(exchange(&unconfirmedOutput, with: 0)))
    }

    func perform(_ command: ClientCommand) {
        switch command {
        case .taken(let count):
            unconfirmedInput -= count
            readOn()
        case .trace(let trace):
            guard let unsent = socket.unsent else { return report(.traced(trace)) }
            unsent.assumeIsolated().whenComplete { [self] _ in report(.traced(trace)) }
        case .close:
            input = .ended
            if let record = encryption?.closingRecord() { sendRecords(record) }
            socket.closeAfterOutput()
        case .reset:
            input = .ended
            socket.reset()
        }
    }

    /// Closes a broken connection; an alert of TLS can still leave the kernel.
    func giveUp() {
        input = .ended
        socket.channel.close(promise: nil)
    }
}
