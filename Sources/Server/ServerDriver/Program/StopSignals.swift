import Dispatch
import SystemCalls

/// Turns SIGTERM and SIGINT into a clean stop.
final class StopSignals {
    private let sources: [any DispatchSourceSignal]

    /// Calls `stop` at the first of these signals, on another thread.
    init(_ stop: @escaping @Sendable () -> Void) {
        self.sources = SignalSources.start([Signal.terminate, .interrupt].map(\.number)) { _ in
            stop()
        }
    }

    /// Stops handling the signals.
    func stop() {
        for source in sources { source.cancel() }
    }
}
