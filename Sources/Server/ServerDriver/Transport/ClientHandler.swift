import Certificates
import NIOCore
import NIOTLS
import ServerCore

/// One client's connection.
///
/// It passes incoming bytes to the replica without a copy, and sends the replies to all requests of
/// one read in a single write.
final class ClientHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The most unsent bytes.
    ///
    /// Beyond it the connection is closed, because the client sends requests but does not read the
    /// replies.
    private static let pendingOutputMax = 64 << 20
    /// The time without any progress in writing after which a closing connection is dropped.
    ///
    /// A socket accepts more data only when a third of its buffer is free again, and the buffer can
    /// have megabytes.
    private static let closingLimit = TimeAmount.seconds(20)
    /// The size of one write after which the replica may have left requests unread.
    private static let largeOutput = 1 << 20

    private let host: ReplicaHost
    /// Whether the connection has no TLS and never will, so that replies can go to its socket.
    private let isPlain: Bool
    /// The limit of open files, if it leaves this connection only four letter words.
    private let reachedFileLimit: Int?
    private var id: ConnectionID?
    private var channel: (any Channel)?
    /// The socket of a plain connection.
    private var socket: ClientSocket?
    /// Bytes that the replica has not consumed: the beginning of a frame, or bytes that arrived
    /// during a pause.
    private var unread: ByteBuffer?
    /// Whether bytes have arrived since the last end of a read, and the client can still send more.
    private var hasRead = false
    private var isPaused = false
    private var isClosing = false
    /// The timer that drops a closing connection.
    private var closing: Scheduled<Void>?
    private var pendingOutput = 0
    /// Unsent bytes of this client that count against the server-wide limit.
    private var countedOutput = 0
    /// Whether the connection was closed because of the server-wide limit.
    ///
    /// Its bytes do not count any more.
    private var isCutOff = false
    /// Whether a call of `goOn` is already scheduled.
    private var isGoingOn = false
    /// Whether a TLS handshake is in progress.
    private var isShakingHands = false
    private var refusal: CertificateRefusal?

    init(host: ReplicaHost, isPlain: Bool, reachedFileLimit: Int? = nil) {
        self.reachedFileLimit = reachedFileLimit
        self.host = host
        self.isPlain = isPlain
    }

    func channelActive(context: ChannelHandlerContext) {
        channel = context.channel
        if isPlain { socket = ClientSocket(of: context.channel) }
        let address = context.remoteAddress
        id = host.connected(
            self, address: address?.rawBytes ?? [0, 0, 0, 0],
            port: UInt16(truncatingIfNeeded: address?.port ?? 0),
            reachedFileLimit: reachedFileLimit)
        guard id != nil else { return context.close(promise: nil) }
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var incoming = unwrapInboundIn(data)
        // A full buffer makes the channel read again at once, and that can find the end.
        hasRead = incoming.writableBytes > 0
        let now = Clock.now()
        let hasWaited = host.hasRead(now)
        if unread == nil {
            unread = incoming
        } else {
            unread?.writeBuffer(&incoming)
        }
        guard !isPaused, context.channel.isWritable else { return }
        consume(now, waited: hasWaited ? context.channel.silentMilliseconds : nil)
    }

    /// Passes unread bytes to the replica, which leaves requests unread while it has much unsent
    /// output.
    ///
    /// `waited`: how long they have been in the socket, in milliseconds.
    ///
    /// - Returns: whether the replica has consumed any bytes.
    @discardableResult
    private func consume(_ now: Moment = Clock.now(), waited: Int64? = nil) -> Bool {
        guard let id, !isClosing, let bytes = unread, bytes.readableBytes > 0 else { return false }
        let consumed = host.replica.clientReceived(
            id, bytes.readableBytesSpan, now,
            waited: waited.flatMap { $0 >= ReadTurns.waitMin ? $0 : nil })
        if consumed >= bytes.readableBytes {
            unread = nil
        } else {
            unread?.moveReaderIndex(forwardBy: consumed)
            unread?.discardReadBytes()
        }
        return consumed > 0
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // If the replica has left requests, it needs the output to leave first. Without a read, this is
        // the end of the client's requests, and its connection closes now. TLS can close it earlier.
        if isPlain, hasRead, unread == nil { host.performTogether() } else { host.perform() }
        hasRead = false
        goOn()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) { goOn() }

    /// Handles waiting requests if the client reads its replies.
    ///
    /// Reads from the socket again when no requests wait.
    private func goOn() {
        guard let channel, channel.isWritable, !isPaused, !isClosing else { return }
        if unread != nil, consume() {
            host.perform()
            // The rest is the beginning of a request, or it waits until output has been sent.
            if unread != nil { return goOnSoon() }
        }
        if !isPaused, !isClosing { channel.read() }
    }

    /// Schedules the next requests of this client, so that other clients get their turn first.
    private func goOnSoon() {
        guard let channel, !isGoingOn else { return }
        isGoingOn = true
        let this = NIOLoopBound(self, eventLoop: channel.eventLoop)
        channel.eventLoop.execute {
            this.value.isGoingOn = false
            this.value.goOn()
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        isClosing = true
        closing?.cancel()
        handshakeEnded(successfully: false)
        unread = nil
        channel = nil
        socket = nil
        if let id { host.disconnected(id) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if isShakingHands {
            host.handshakeFailed(error, refusal, at: context.remoteAddress?.host)
        }
        context.close(promise: nil)
    }

    // MARK: TLS

    /// Records the beginning of a TLS handshake, before any bytes are read.
    func handshakeBegan(_ refusal: CertificateRefusal) {
        isShakingHands = true
        self.refusal = refusal
        host.replica.metrics.outstandingHandshakes += 1
    }

    private func handshakeEnded(successfully succeeded: Bool) {
        guard isShakingHands else { return }
        isShakingHands = false
        host.replica.metrics.outstandingHandshakes -= 1
        if !succeeded { host.replica.metrics.add(.unsuccessfulHandshake) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted = event as? TLSUserEvent {
            handshakeEnded(successfully: true)
            if let id {
                host.replica.clientSecured(id, subject: context.pipeline.peerSubject, Clock.now())
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    // MARK: What the replica asks

    /// Sends replies, which end with the call.
    func write(_ bytes: RawSpan) {
        guard let channel, !isCutOff else { return }
        let rest = socket?.send(bytes) ?? bytes.byteCount
        if rest > 0 {
            var buffer = channel.allocator.buffer(capacity: rest)
            buffer.writeBytes(bytes.extracting(last: rest))
            write(buffer, channel)
        }
        // The replica may have left requests unread until this output was written.
        if bytes.byteCount >= ClientHandler.largeOutput, unread != nil { goOnSoon() }
    }

    private func write(_ buffer: ByteBuffer, _ channel: any Channel) {
        let size = buffer.readableBytes
        if channel.isWritable {
            pendingOutput = 0
        } else {
            pendingOutput += size
            guard pendingOutput <= ClientHandler.pendingOutputMax else {
                return channel.close(promise: nil)
            }
        }
        if channel.isWritable, size < OutputBound.countedSizeMin {
            guard let socket else { return channel.writeAndFlush(buffer, promise: nil) }
            socket.waits(for: channel.writeAndFlush(buffer))
        } else {
            writeCounted(buffer, channel)
        }
    }

    private func writeCounted(_ buffer: ByteBuffer, _ channel: any Channel) {
        let size = buffer.readableBytes
        countedOutput += size
        host.outputBound.added(size, to: self)
        // The connection to close may have been this one.
        guard !isCutOff else { return }
        let this = NIOLoopBound(self, eventLoop: channel.eventLoop)
        let written = channel.writeAndFlush(buffer)
        socket?.waits(for: written)
        written.whenComplete { _ in this.value.outputLeft(size) }
    }

    /// Records that counted output has been written, or never will be.
    private func outputLeft(_ size: Int) {
        guard !isCutOff else { return }
        countedOutput -= size
        host.outputBound.removed(size, from: self, isAll: countedOutput == 0)
    }

    /// Closes this connection and discards its output, because all clients together have too much
    /// unsent output.
    func cutOff(leavingUnread total: Int) {
        host.warn(
            "unread bytes", from: channel?.remoteAddress?.host ?? "?",
            "Closing /\(channel?.remoteAddress?.text ?? "?"): clients have \(total) unread bytes, "
                + "and this one has the most: \(countedOutput)")
        isCutOff = true
        isClosing = true
        host.outputBound.removed(countedOutput, from: self, isAll: true)
        countedOutput = 0
        channel?.pipeline.closeAtOnce()
    }

    /// Whether one client has less unsent output than another.
    ///
    /// If both have the same, the older one counts as less.
    static func owesLess(_ one: ClientHandler, _ other: ClientHandler) -> Bool {
        (one.countedOutput, one.id?.rawValue ?? 0) < (other.countedOutput, other.id?.rawValue ?? 0)
    }

    /// Calls `body` when all output so far has left the process, or never will.
    func whenSent(_ body: @escaping () -> Void) {
        guard let channel, pendingBytes(of: channel) > 0 else { return body() }
        let bound = NIOLoopBound(body, eventLoop: channel.eventLoop)
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in bound.value() }
    }

    func pause() { isPaused = true }

    func resume() {
        isPaused = false
        consume()
        host.perform()
        goOn()
    }

    /// Closes the connection after all output has been written.
    func closeAfterOutput() {
        isClosing = true
        guard let channel else { return }
        // Closing now would discard output that the socket has not accepted yet.
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in channel.close(promise: nil) }
        // Without output, it is closed already.
        if channel.isActive { waitForOutput(of: channel) }
    }

    /// Closes the connection if no output leaves for some time.
    ///
    /// A client that reads slowly is allowed to finish; a client that reads nothing is not.
    private func waitForOutput(of channel: any Channel) {
        let before = pendingBytes(of: channel)
        let this = NIOLoopBound(self, eventLoop: channel.eventLoop)
        closing = channel.eventLoop.scheduleTask(in: ClientHandler.closingLimit) {
            if this.value.pendingBytes(of: channel) < before {
                this.value.waitForOutput(of: channel)
            } else {
                channel.close(promise: nil)
            }
        }
    }

    private func pendingBytes(of channel: any Channel) -> Int {
        (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }
}
