import Dispatch
import Synchronization

/// Tells a subcommand that it should stop, wherever it waits.
package final class StopSign: Sendable {
    private let isUp = Atomic(false)
    /// A queue with a thread of its own: those of the global queues can all be busy.
    private let timers = DispatchQueue(label: "stop sign")
    private let changes: AsyncStream<Void>
    private let changed: AsyncStream<Void>.Continuation

    package init() {
        (changes, changed) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Whether the subcommand should stop.
    package var isSet: Bool { isUp.load(ordering: .sequentiallyConsistent) }

    /// What to call when the subcommand should stop.
    private let action: Mutex<(@Sendable () -> Void)?> = Mutex(nil)

    /// Asks the subcommand to stop.
    package func set() {
        isUp.store(true, ordering: .sequentiallyConsistent)
        changed.yield()
        action.withLock(\.self)?()
    }

    /// Calls `body` when the subcommand should stop, or at once if it should already.
    ///
    /// This replaces an earlier `body`.
    package func call(_ body: @escaping @Sendable () -> Void) {
        action.withLock { $0 = body }
        if isSet { body() }
    }

    /// Waits for some time; returns true as soon as the subcommand should stop.
    package func wait(_ timeout: Duration) async -> Bool {
        let end = ContinuousClock.now + timeout
        let nanoseconds = timeout / .nanoseconds(1)
        timers.asyncAfter(
            deadline: .now() + .nanoseconds(Int(min(max(nanoseconds, 0), 1e18)) + 1)
        ) {
            self.changed.yield()
        }
        var iterator = changes.makeAsyncIterator()
        while !isSet, ContinuousClock.now < end { _ = await iterator.next() }
        return isSet
    }
}
