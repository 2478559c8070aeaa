import ArgumentParser
import Specs
import Storage

/// The exit codes of the program; Documentation/LAUNCHER.md lists them.
enum ExitStatus: Int32 {
    case done = 0
    case failed = 1
    case planHasChanges = 2
    case misused = 64
    /// The spec, or a file of the ensemble, is wrong.
    case inputIsWrong = 65
    /// The ensemble cannot be reached, or has no quorum.
    case unreachable = 69
    /// Ctrl-C or SIGTERM has ended the verb; the same command continues it.
    case interrupted = 75
}

/// An error for the user: what happened, where, and what to type next.
struct Complaint: Error, CustomStringConvertible {
    let description: String
    let status: ExitStatus

    init(_ description: String, _ status: ExitStatus = .failed) {
        self.description = description
        self.status = status
    }

    /// Converts an error of a lower layer; nil if the error is not meant for users.
    init?(_ error: any Error) {
        switch error {
        case let complaint as Complaint: self = complaint
        case let error as LauncherError:
            let status: ExitStatus =
                switch error.kind {
                case .failed: .failed
                case .misused: .misused
                case .wrong: .inputIsWrong
                case .unreachable: .unreachable
                }
            self.init(error.description, status)
        case let error as StorageError where error.code == .damaged:
            var error = DamageSearch.located(error, in: POSIXFileSystem())
            // Unless the advice says what can still be read, it is for the data of a server.
            let usual = StorageError(.damaged, error.message, path: error.path)
            if error.advice == usual.advice {
                error.advice = "a backup, or the files of another server, may be whole"
            }
            self.init(error.description)
        case let error as StorageError:
            // The advice in storage errors is for servers' disks, so it is left out.
            self.init("\(error.path) \(error.message)" + Complaint.next(after: error))
        default: return nil
        }
    }

    /// Returns the sentence that says what to type after an error of the operating system; it is empty
    /// for other errors, which say all that is known.
    private static func next(after error: StorageError) -> String {
        let place = ShellWord.quoted(nearest(to: error.path))
        switch error.code {
        case .noSpace:
            return
                ". The disk is full. Delete or move files. To see how full it is: df -h \(place)"
        case .permission: return ". To see which user may use it: ls -ld \(place)"
        // The operating system's own words are at the end, in parentheses.
        case .notFound, .inputOutput:
            return error.message.hasSuffix(")") ? ". To see what is there: ls -ld \(place)" : ""
        default: return ""
        }
    }

    /// Returns the path, or its nearest parent directory that exists.
    static func nearest(to path: String) -> String {
        var path = Substring(path)
        while !path.isEmpty, !((try? POSIXFileSystem().exists(String(path))) ?? true) {
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        return path.isEmpty ? "/" : String(path)
    }
}
