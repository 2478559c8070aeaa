import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import SystemCalls

/// A thread for the TLS handshakes of clients.
///
/// It continues begun handshakes first, and then begins the newest one. So a health check passes a
/// crowd, and under overload no time goes to clients that are about to give up.
final class HandshakeThread: Sendable {
    typealias Step = @Sendable () -> Void

    private struct Waiting {
        /// The first step of each handshake, by its number.
        var steps: [Int: Step] = [:]
        /// The numbers in the order of arrival, with some cancelled ones.
        var order: [Int] = []
        var lastNumber = 0
        var isRunning = false

        mutating func takeNewest() -> Step? {
            while let number = order.popLast() {
                if let step = steps.removeValue(forKey: number) { return step }
            }
            isRunning = false
            return nil
        }
    }

    /// The threads of the process.
    ///
    /// They leave one core to the replica.
    static let all = (0..<min(max(1, Cores.count - 1), 8)).map(HandshakeThread.init)

    let loop: any EventLoop
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let waiting = NIOLockedValueBox(Waiting())

    private init(_ number: Int) {
        loop = group.next()
        loop.execute { OwnProcess.setThreadName("tls-\(number)") }
    }

    /// Queues the first step of a handshake, and returns a number for `cancel`.
    func begin(_ step: @escaping Step) -> Int {
        let (number, wasRunning) = waiting.withLockedValue {
            $0.lastNumber += 1
            $0.steps[$0.lastNumber] = step
            $0.order.append($0.lastNumber)
            return ($0.lastNumber, exchange(&$0.isRunning, with: true))
        }
        if !wasRunning { runNext() }
        return number
    }

    /// Drops a first step; returns false if it has begun.
    func cancel(_ number: Int) -> Bool {
        waiting.withLockedValue { waiting in
            if waiting.order.count > 2 * waiting.steps.count + 16 {
                waiting.order = waiting.steps.keys.sorted()
            }
            return waiting.steps.removeValue(forKey: number) != nil
        }
    }

    private func runNext() {
        loop.execute { [self] in
            guard let step = waiting.withLockedValue({ $0.takeNewest() }) else { return }
            step()
            runNext()
        }
    }
}
