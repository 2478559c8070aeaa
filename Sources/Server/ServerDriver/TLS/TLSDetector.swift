import NIOCore
import NIOSSL

/// Detects TLS on a port that also accepts plain connections.
///
/// It is the first handler, and removes itself after the first byte.
///
/// A TLS handshake begins with the byte 0x16. No frame and no four letter word begins with it.
final class TLSDetector: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let timeout: TimeAmount
    private let makeHandler: () -> NIOSSLServerHandler
    private var limit: Scheduled<Void>?

    /// Creates a detector.
    ///
    /// It calls `makeHandler` when a handshake begins, and closes a connection that stays silent
    /// for this many milliseconds.
    init(_ milliseconds: Int64, _ makeHandler: @escaping () -> NIOSSLServerHandler) {
        self.timeout = .milliseconds(max(1, milliseconds))
        self.makeHandler = makeHandler
    }

    static func beginsHandshake(_ bytes: ByteBuffer) -> Bool {
        bytes.getInteger(at: bytes.readerIndex, as: UInt8.self) == 0x16
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        limit = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        limit?.cancel()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        limit?.cancel()
        let bytes = unwrapInboundIn(data)
        if TLSDetector.beginsHandshake(bytes) {
            do {
                try context.pipeline.syncOperations.addHandler(
                    makeHandler(), position: .after(self))
            } catch {
                return context.close(promise: nil)
            }
        }
        context.fireChannelRead(data)
        context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
}
