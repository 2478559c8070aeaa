import NIOConcurrencyHelpers
import NIOCore

/// The last handler of a connection.
///
/// It passes frames and the end of the connection to the driver.
final class ConnectionHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let driver: SessionDriver
    private let attempt: AttemptID
    private let refusal: SecureDialing.Refusal
    private var cutter = FrameCutter()
    /// Why the connection ends.
    private var reason = ConnectionFailure.closed

    /// `refusal` has the reason if the certificate of the server was refused.
    init(driver: SessionDriver, attempt: AttemptID, refusal: SecureDialing.Refusal) {
        self.driver = driver
        self.attempt = attempt
        self.refusal = refusal
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        cutter.append(&bytes)
        while true {
            switch cutter.next() {
            case .frame(let frame):
                driver.receivedFrame(frame, attempt)
            case .incomplete:
                return
            case .nonsense(let length):
                // The first bytes of an alert of TLS.
                let isAlert = length >> 16 == 0x1503
                reason =
                    isAlert
                    ? "the server uses TLS at this port"
                    : "the server does not use the protocol of ZooKeeper at this port"
                return context.close(promise: nil)
            }
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        driver.finishedReading()
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        driver.connectionLost(attempt, reason)
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        reason = refusal.withLockedValue { $0 } ?? ConnectionFailure.text(error)
        context.close(promise: nil)
    }
}
