import NIOCore
import ServerCore

/// Holds back the data of a connection between servers, in both directions, until the login has ended.
final class SecretLoginHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum End {
        case decided(SecretLogin.Step)
        /// The other side has closed the connection.
        case closed
        case late
    }

    private var login: SecretLogin
    private let patience: TimeAmount
    /// Gets the end of the login once, and returns whether the connection may be used.
    private var ended: ((End) -> Bool)?
    /// Called when the connection has no more bytes in this handler.
    var opened: () -> Void = {}
    private var isOpen = false
    private var limit: Scheduled<Void>?
    private var waiting: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []

    init(_ login: SecretLogin, patience: TimeAmount, ended: @escaping (End) -> Bool) {
        (self.login, self.patience, self.ended) = (login, patience, ended)
    }

    func channelActive(context: ChannelHandlerContext) {
        if !login.opening.isEmpty { send(login.opening, context) }
        limit = context.eventLoop.assumeIsolated().scheduleTask(in: patience) {
            self.end(.late, context)
        }
        context.fireChannelActive()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if isOpen { return context.write(data, promise: promise) }
        guard ended != nil else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        waiting.append((unwrapOutboundIn(data), promise))
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard ended != nil else { return }
        for step in login.received(Array(unwrapInboundIn(data).readableBytesView)) {
            if case .send(let bytes) = step {
                send(bytes, context)
            } else {
                end(.decided(step), context)
            }
        }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        // A connection that this server gives up tells nothing about the other one.
        end(.late, context, closes: false)
        context.close(mode: mode, promise: promise)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A server that does not know the login resets the connection. Other errors are those of TLS.
        let reason: End = error is IOError ? .closed : .late
        end(reason, context, closes: false)
        context.fireErrorCaught(error)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(.closed, context, closes: false)
        context.fireChannelInactive()
    }

    private func send(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
    }

    private func end(_ end: End, _ context: ChannelHandlerContext, closes: Bool = true) {
        guard let ended = ended.take() else { return }
        limit.take()?.cancel()
        let isUsable = ended(end)
        let (output, opened) = (exchange(&waiting, with: []), exchange(&opened, with: {}))
        switch end {
        case .decided(.proved(_, _, _, let rest)) where isUsable,
            .decided(.absent(let rest)) where isUsable:
            for each in output { context.write(wrapOutboundOut(each.bytes), promise: each.promise) }
            context.flush()
            isOpen = true
            opened()
            if !rest.isEmpty { context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: rest))) }
            context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
        default:
            for each in output { each.promise?.fail(ChannelError.ioOnClosedChannel) }
            if closes { context.close(promise: nil) }
        }
    }
}
