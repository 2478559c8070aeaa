import NIOCore
import NIOPosix

/// Sends a four letter word to the client port of a server, and collects the answer.
///
/// Apache ZooKeeper's servers answer nothing else without a session.
struct WordFetch: Sendable {
    var word: String
    var host: String
    var port: Int
    /// The limit for everything from the name lookup to the end of the answer.
    var timeout = TimeAmount.seconds(1)

    /// Sends the word; an answer that is late, empty or too large is a failure.
    func send(on loop: any EventLoop) -> EventLoopFuture<String> {
        let answer = loop.makePromise(of: String.self)
        // The first result counts, and all later ones have no effect.
        let alarm = loop.scheduleTask(in: timeout) { answer.fail(HTTPFetchError.late) }
        answer.futureResult.whenComplete { _ in alarm.cancel() }
        let word = word
        ClientBootstrap(group: loop)
            .connectTimeout(timeout)
            .connect(host: host, port: port)
            .hop(to: loop)
            .whenComplete { result in
                switch result {
                case .success(let channel):
                    // The limit may have been reached in the meantime.
                    answer.futureResult.whenComplete { _ in channel.close(promise: nil) }
                    do {
                        try channel.pipeline.syncOperations.addHandler(WordCollector(word, answer))
                    } catch { answer.fail(error) }
                case .failure(let error): answer.fail(error)
                }
            }
        return answer.futureResult
    }
}

/// Sends a word, and collects everything until the server closes the connection.
private final class WordCollector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The most bytes of an answer.
    private static let sizeMax = 1 << 20

    private let word: String
    private let answer: EventLoopPromise<String>
    private var received = ByteBuffer()

    init(_ word: String, _ answer: EventLoopPromise<String>) {
        self.word = word
        self.answer = answer
    }

    /// The connection is open when this handler is added.
    func handlerAdded(context: ChannelHandlerContext) {
        guard context.channel.isActive else { return answer.fail(HTTPFetchError.closed) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: word)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var part = unwrapInboundIn(data)
        received.writeBuffer(&part)
        if received.readableBytes > WordCollector.sizeMax { answer.fail(HTTPFetchError.tooLarge) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        guard received.readableBytes > 0 else { return answer.fail(HTTPFetchError.closed) }
        answer.succeed(String(buffer: received))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { answer.fail(error) }
}
