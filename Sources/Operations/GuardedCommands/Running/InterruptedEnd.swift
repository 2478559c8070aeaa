import Synchronization
import SystemCalls

/// The end of this program after a Ctrl-C has ended its command.
///
/// If a program ends in any other way, bash goes on with its script.
package enum InterruptedEnd {
    private static let isDue = Atomic(false)

    /// Notes that a Ctrl-C has ended the command.
    static func note() { isDue.store(true, ordering: .releasing) }

    /// Ends this program by the same signal, if that has ended the command.
    package static func perform() {
        guard isDue.load(ordering: .acquiring) else { return }
        OwnProcess.flushOutput()
        Signal.interrupt.raiseWithDefaultEffect()
    }
}
