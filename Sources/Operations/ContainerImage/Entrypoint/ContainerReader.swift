import Configuration
import Storage
import Synchronization
import SystemCalls

/// Reads the container's files for the planner, which knows only files that are there or absent.
///
/// It keeps the errors, because a plan without a volume's data or the user's zoo.cfg begins a new database.
final class ContainerReader: Sendable {
    private let fileSystem: any FileSystem
    private let errors = Mutex<[StorageError]>([])

    init(_ fileSystem: any FileSystem = POSIXFileSystem()) { self.fileSystem = fileSystem }

    /// Returns the text of a file; nil if it is absent or cannot be read.
    func text(_ path: String) -> String? {
        if path.hasPrefix("/proc/") { return KernelFile.text(path) }
        do { return try AtomicFile.read(path, in: fileSystem).map(FileText.decode) } catch {
            errors.withLock { $0.append(error) }
            return nil
        }
    }

    /// Returns the names in a folder; nil if it is absent or cannot be read.
    func names(in folder: String) -> [String]? {
        do { return try fileSystem.list(folder) } catch {
            if error.code != .notFound { errors.withLock { $0.append(error) } }
            return nil
        }
    }

    /// Throws if the planner has taken a file that could not be read for an absent one.
    ///
    /// A refused permission counts only for zoo.cfg. The planner also searches the mounts of others, and
    /// `ContainerRights` checks the server's own folders.
    func requireRead(configuration: String) throws(StorageError) {
        let first = errors.withLock { $0 }.first {
            $0.code != .permission || $0.path == configuration && FileStatus(configuration) != nil
        }
        if let first { throw first }
    }
}
