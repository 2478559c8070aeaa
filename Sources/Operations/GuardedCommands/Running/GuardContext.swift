package import Messages
import SystemCalls

/// What a guarded command needs of the program that runs it.
package struct GuardContext: Sendable {
    /// Returns the path of the running binary, which also serves as the guard.
    package let program: @Sendable () -> String
    /// Shows a line to the user, on standard error.
    package let note: @Sendable (Message) -> Void

    package init(
        program: @escaping @Sendable () -> String, note: @escaping @Sendable (Message) -> Void
    ) {
        (self.program, self.note) = (program, note)
    }
}

/// The signals that are for the command alone.
///
/// The first use must come before this process handles any signal.
enum CommandSignals {
    /// Whether the program was started to ignore the end of its terminal, as by `nohup`.
    static let isDetached = Signal.hangUp.isIgnored

    /// The signals that this program passes on.
    ///
    /// After `nohup`, it still ignores what it was started to ignore: a Ctrl-C for a script does not end the
    /// services that the script has started.
    static let handled: [Signal] = {
        let ignored = isDetached ? [Signal.hangUp, .interrupt, .quit].filter(\.isIgnored) : []
        return [.interrupt, .terminate, .hangUp, .quit, .user1, .user2].filter {
            !ignored.contains($0)
        }
    }()

    /// The signals by which a terminal stops a process.
    static let stopping: [Signal] = [.terminalStop, .terminalInput, .terminalOutput]
}
