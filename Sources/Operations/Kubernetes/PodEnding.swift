import Runtimes
import Synchronization
import SystemCalls

/// Whether a pod is told to exit, and the time limit of that.
///
/// The grace period is long, for a pod that the quorum needs. A pod that hangs must not use it up.
final class PodEnding: Sendable {
    private static let seconds = 120.0
    private let deadline = Mutex<Double?>(nil)

    var hasBegun: Bool { deadline.withLock { $0 != nil } }

    func begin() {
        guard !hasBegun else { return }
        postpone()
        OwnThread("ending").run { [self] in
            while MonotonicClock.seconds() < deadline.withLock({ $0 ?? 0 }) {
                MonotonicClock.sleep(milliseconds: 1000)
            }
            OwnProcess.endAtOnce(1)
        }
    }

    /// Starts the time limit again, because the pod waits on purpose.
    func postpone() { deadline.withLock { $0 = MonotonicClock.seconds() + PodEnding.seconds } }
}
