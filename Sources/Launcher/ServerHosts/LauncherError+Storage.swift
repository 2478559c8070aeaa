import Formats
import Messages
import Storage

extension LauncherError {
    /// Converts any error.
    package init(describing error: any Error) {
        self = LauncherError(forUser: error) ?? LauncherError(String(describing: error))
    }

    /// Converts an error of a lower layer; nil if the error is not meant for users.
    package init?(forUser error: any Error) {
        switch error {
        case let error as LauncherError: self = error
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
            self.init("\(error.path) \(error.message)" + LauncherError.next(after: error))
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
            let isOfHost = error.message.hasPrefix("cannot be reached")
            return error.message.hasSuffix(")") && !isOfHost
                ? ". To see what is there: ls -ld \(place)" : ""
        default: return ""
        }
    }

    /// Returns the path, or its nearest parent directory that exists.
    package static func nearest(to path: String) -> String {
        var path = Substring(path)
        while !path.isEmpty, !((try? POSIXFileSystem().exists(String(path))) ?? true) {
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        return path.isEmpty ? "/" : String(path)
    }
}
