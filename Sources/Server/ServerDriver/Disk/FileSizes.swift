import Dispatch
import Synchronization

/// Measures the files of a server on another thread, so that a disk that hangs does not stop the event
/// loop.
final class FileSizes: Sendable {
    /// The bytes of all snapshots and of all logs.
    typealias Sizes = (data: Int64, log: Int64)

    private let state = Mutex<(last: Sizes?, isMeasuring: Bool)>((nil, false))
    private let queue = DispatchQueue(label: "file sizes")
    private let patience: Int

    /// Creates a meter whose callers wait for at most so many milliseconds.
    init(patience: Int = 20) { self.patience = patience }

    /// Returns the result of `measure`, or the last one if that takes too long.
    ///
    /// Only the first call waits to the end. The server makes it before it serves.
    func sizes(waits: Bool = true, _ measure: @escaping @Sendable () -> Sizes) -> Sizes {
        let before = state.withLock { state in
            defer { state.isMeasuring = true }
            return state
        }
        guard let last = before.last else {
            let sizes = measure()
            state.withLock { $0 = (sizes, false) }
            return sizes
        }
        if before.isMeasuring { return last }
        let done = DispatchSemaphore(value: 0)
        queue.async { [self] in
            let sizes = measure()
            state.withLock { $0 = (sizes, false) }
            done.signal()
        }
        if waits { _ = done.wait(timeout: .now() + .milliseconds(patience)) }
        return state.withLock { $0.last } ?? last
    }
}
