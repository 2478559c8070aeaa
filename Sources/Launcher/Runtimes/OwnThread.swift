// A thread for work that must go on while the rest of the launcher blocks.
//
// Tasks and global queues share one thread for each processor. The launcher blocks such a thread while
// it waits for a server or a command. With two processors, two waits stop all other tasks, for up to a
// second each time.

internal import Dispatch
import Reconciler
import Synchronization
import SystemCalls

/// A thread that runs only the tasks that prefer it, and is their clock.
package final class OwnThread: TaskExecutor, LauncherClock {
    private static let key = DispatchSpecificKey<String>()
    private let queue: DispatchQueue

    package init(_ name: String) {
        // A serial queue gets a thread at once, even if all those of the global queues are busy.
        queue = DispatchQueue(label: name)
        queue.setSpecific(key: OwnThread.key, value: name)
    }

    /// The name of the thread that runs the caller; nil for all other threads.
    static var current: String? { DispatchQueue.getSpecific(key: key) }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { [self] in unsafe job.runSynchronously(on: asUnownedTaskExecutor()) }
    }

    package var now: Double { MonotonicClock.seconds() }

    /// Runs blocking work.
    package func run(_ work: @escaping @Sendable () -> Void) { queue.async(execute: work) }

    /// Blocks the caller until this thread has done asynchronous work.
    package func wait<Value: Sendable>(for work: @escaping @Sendable () async -> Value?) -> Value? {
        let found = Mutex<Value?>(nil)
        let done = DispatchSemaphore(value: 0)
        Task(executorPreference: self) {
            let value = await work()
            found.withLock { $0 = value }
            done.signal()
        }
        done.wait()
        return found.withLock { $0 }
    }

    /// Lets the calling task wait, without a thread of the global queues.
    package func sleep(milliseconds: Int) async {
        await withCheckedContinuation { continuation in
            queue.asyncAfter(deadline: .now() + .milliseconds(milliseconds)) {
                continuation.resume()
            }
        }
    }
}
