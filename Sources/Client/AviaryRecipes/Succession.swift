import AviaryRecipeMachines
import AviaryRecords
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Orders calls that use the same znode.
///
/// A call that fails throws at once, and removes its znode later. The next call must wait for that, or
/// its own znode would be removed.
final class Succession: Sendable {
    private let cleanup = NIOLockedValueBox<Once<Void>?>(nil)

    /// Notes that a call has failed; `end` is set when it has cleaned up.
    func noteFailure(end: Once<Void>) { cleanup.withLockedValue { $0 = end } }

    /// Waits until the last failed call has cleaned up, and returns what is left of `limit`.
    func wait(at path: Path, within limit: Duration?) async throws(RecipeError) -> Duration? {
        guard let end = cleanup.withLockedValue(\.self), end.current == nil else { return limit }
        let start = ContinuousClock.now
        let waiting = Task { await end.wait() }
        let alarm = limit.map { limit in
            let patience = max(limit.milliseconds, ContenderMachine.answerPatience)
            // The event loop adds its nanoseconds to the present time.
            let time = TimeAmount.milliseconds(min(patience, .max / 2_000_000))
            return MultiThreadedEventLoopGroup.singleton.next().scheduleTask(in: time) {
                waiting.cancel()
            }
        }
        await withTaskCancellationHandler {
            _ = await waiting.value
        } onCancel: {
            waiting.cancel()
        }
        alarm?.cancel()
        guard end.current != nil else {
            throw RecipeError(ending: Task.isCancelled ? .cancelled : .unreachable, path)
        }
        return limit.map { $0 - start.duration(to: .now) }
    }
}
