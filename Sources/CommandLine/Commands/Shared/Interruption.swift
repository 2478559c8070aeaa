import Dispatch
import ServerDriver
import Synchronization
import SystemCalls

/// Turns Ctrl-C, SIGTERM and the end of the terminal into a condition that loops can check.
///
/// The first signal only asks the command to stop. A second Ctrl-C or SIGTERM ends the program.
final class Interruption {
    private let arrivals = Arrivals()
    private let sources: [any DispatchSourceSignal]

    /// Takes over the signals: from now on they do not end the program by themselves.
    init() {
        // 'nohup aviary up &' must continue without its terminal.
        let signals: [Signal] =
            [.interrupt, .terminate] + (Interruption.isDetached ? [] : [.hangUp])
        sources = SignalSources.start(signals.map(\.number)) { [arrivals] number in
            arrivals.note(isFromPerson: number != Signal.hangUp.number)
        }
    }

    deinit {
        for source in sources { source.cancel() }
    }

    /// Whether the program was started to ignore the end of its terminal, as by `nohup`.
    static let isDetached = Signal.hangUp.isIgnored

    /// Records the loss of the terminal, which also asks the command to stop.
    func note() { arrivals.note(isFromPerson: false) }

    /// Whether the command was asked to stop.
    var hasCome: Bool { arrivals.count.withLock { $0 > 0 } }

    /// Waits for the given time; returns true at once if the command is or was asked to stop.
    func wait(milliseconds: Int) -> Bool {
        if hasCome { return true }
        return arrivals.woken.wait(timeout: .now() + .milliseconds(milliseconds)) == .success
    }

    /// The state that the signal handlers share with the waiting loop.
    private final class Arrivals: Sendable {
        let count = Mutex(0)
        let woken = DispatchSemaphore(value: 0)

        /// Counts a request to stop.
        ///
        /// A closing terminal can send several signals. They count as one request.
        func note(isFromPerson: Bool) {
            let now = count.withLock { count in
                count = isFromPerson ? count + 1 : max(count, 1)
                return count
            }
            if now > 1, isFromPerson { OwnProcess.endAtOnce(ExitStatus.interrupted.rawValue) }
            woken.signal()
        }
    }
}
