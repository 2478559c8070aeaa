import NIOCore

/// Runs requests from another event loop on the server's loop, one at a time.
///
/// Clients get their turn between two requests, however many there are.
///
/// A request should do little more than copy data. Text is created on the other loop.
final class ServerTurns: Sendable {
    private let serverLoop: any EventLoop
    private let loop: any EventLoop
    private let last: NIOLoopBoundBox<EventLoopFuture<Void>>

    /// Creates a queue of requests to `serverLoop`, whose results arrive on `loop`.
    init(of serverLoop: any EventLoop, on loop: any EventLoop) {
        self.serverLoop = serverLoop
        self.loop = loop
        self.last = .makeBoxSendingValue(loop.makeSucceededVoidFuture(), eventLoop: loop)
    }

    /// Runs `body` on the server's loop when its turn comes.
    func take<Answer: Sendable>(
        _ body: @escaping @Sendable () -> Answer
    ) -> EventLoopFuture<Answer> {
        loop.flatSubmit { [self] in
            let answer = last.value.flatMap { [self] in
                serverLoop.submit(body).hop(to: loop)
            }
            last.value = answer.map { _ in }.recover { _ in }
            return answer
        }
    }
}
