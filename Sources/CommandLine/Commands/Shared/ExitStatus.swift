import ArgumentParser
import Messages

/// The exit codes of the program; Documentation/Reference/LAUNCHER.md lists them.
enum ExitStatus: Int32 {
    case done = 0
    case failed = 1
    case planHasChanges = 2
    case misused = 64
    /// The spec, or a file of the ensemble, is wrong.
    case inputIsWrong = 65
    /// The ensemble cannot be reached, or has no quorum.
    case unreachable = 69
    /// Ctrl-C or SIGTERM has ended the command; the same command continues it.
    case interrupted = 75

    init(_ code: LauncherError.Code) {
        self =
            switch code {
            case .failed: .failed
            case .misused: .misused
            case .wrong, .unanswered: .inputIsWrong
            case .unreachable: .unreachable
            case .interrupted: .interrupted
            }
    }
}
