import Dispatch
import NIOCore
import Synchronization

/// An event loop that runs on one real loop at first, and later on another.
///
/// NIO ties a TLS handler to its loop for life. This loop lets the handler change threads after the
/// handshake.
final class MovingLoop: EventLoop {
    private let first: any EventLoop
    private let second: any EventLoop
    private let hasMoved = Atomic(false)

    init(from first: any EventLoop, to second: any EventLoop) {
        self.first = first
        self.second = second
    }

    /// Moves to the second loop.
    ///
    /// No task of this loop may be running or waiting.
    func move() { hasMoved.store(true, ordering: .releasing) }

    private var present: any EventLoop { hasMoved.load(ordering: .acquiring) ? second : first }

    var inEventLoop: Bool { present.inEventLoop }
    var now: NIODeadline { present.now }

    func execute(_ task: @escaping @Sendable () -> Void) { present.execute(task) }

    func scheduleTask<Value>(
        deadline: NIODeadline, _ task: @escaping @Sendable () throws -> Value
    ) -> Scheduled<Value> {
        present.scheduleTask(deadline: deadline, task)
    }

    func scheduleTask<Value>(
        in delay: TimeAmount, _ task: @escaping @Sendable () throws -> Value
    ) -> Scheduled<Value> {
        present.scheduleTask(in: delay, task)
    }

    func shutdownGracefully(
        queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void
    ) {
        queue.async { callback(EventLoopError.unsupportedOperation) }
    }
}
