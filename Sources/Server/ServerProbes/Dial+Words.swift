package import NIOCore
import NIOSSL

extension Dial {
    /// The smallest client hello of TLS 1.2: one record with one cipher suite and no extensions.
    private static let hello: [UInt8] =
        [0x16, 3, 1, 0, 45, 1, 0, 0, 41, 3, 3] + [UInt8](repeating: 7, count: 32)
        + [0, 0, 2, 0xc0, 0x2f, 1, 0]

    /// Sends a four letter word; an answer that is late, empty or too large is a failure.
    package func ask(_ word: String, on loop: any EventLoop) -> EventLoopFuture<String> {
        send(ByteBuffer(string: word), on: loop).map { String(buffer: $0) }
    }

    /// Sends a client hello, which every TLS server answers with a handshake or an alert.
    func speaksTLS(on loop: any EventLoop) -> EventLoopFuture<Bool> {
        send(ByteBuffer(bytes: Dial.hello), sizeNeeded: 2, on: loop).map {
            [0x1503, 0x1603].contains($0.peekInteger(as: UInt16.self))
        }
    }

    private func send(
        _ bytes: ByteBuffer, sizeNeeded: Int = .max, on loop: any EventLoop
    ) -> EventLoopFuture<ByteBuffer> {
        connect(on: loop) { channel, answer in
            try channel.pipeline.syncOperations.addHandler(AnswerCollector(sizeNeeded, answer))
            channel.writeAndFlush(bytes, promise: nil)
        }
    }
}

/// Collects bytes until there are enough, or the server closes the connection.
private final class AnswerCollector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private static let sizeMax = 4 << 20

    private let sizeNeeded: Int
    private let answer: EventLoopPromise<ByteBuffer>
    private var received = ByteBuffer()

    init(_ sizeNeeded: Int, _ answer: EventLoopPromise<ByteBuffer>) {
        (self.sizeNeeded, self.answer) = (sizeNeeded, answer)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        received.writeImmutableBuffer(unwrapInboundIn(data))
        if received.readableBytes >= sizeNeeded { answer.succeed(received) }
        if received.readableBytes > AnswerCollector.sizeMax { answer.fail(ProbeFailure.tooLarge) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        guard received.readableBytes > 0 else { return answer.fail(ProbeFailure.closed) }
        answer.succeed(received)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A server need not end its TLS before it closes the connection.
        if error as? NIOSSLError != .uncleanShutdown { answer.fail(error) }
    }
}
