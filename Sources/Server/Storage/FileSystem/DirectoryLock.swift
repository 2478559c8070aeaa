#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Locks the data directories for this process, until the lock is released or the process ends.
///
/// Two servers with the same history would overwrite each other's writes. The operating system
/// holds the lock on the directory itself, so no lock file can become stale.
package final class DirectoryLock: Sendable {
    private let descriptors: [Int32]

    /// Locks the directories of a server; throws an error that names a directory if another process
    /// has it.
    package init(_ directories: DataDirectories) throws(StorageError) {
        var descriptors: [Int32] = []
        let paths = [directories.snapshots, directories.logs]
        for path in directories.snapshots == directories.logs ? [paths[0]] : paths {
            do throws(StorageError) {
                descriptors.append(
                    try Self.take(
                        path, "is in use by another server process",
                        advice: "stop that server first, or give this server its own dataDir"))
            } catch {
                descriptors.forEach(Self.release)
                throw error
            }
        }
        self.descriptors = descriptors
    }

    /// Locks a directory of another kind.
    ///
    /// `refusal` and `advice` are for the user if another process has it.
    package init(
        path: String, refusal: String, advice: String
    ) throws(StorageError) {
        descriptors = [try Self.take(path, refusal, advice: advice)]
    }

    deinit { descriptors.forEach(Self.release) }

    /// Unlocks first: a child that another thread is starting has a copy of the descriptor until it
    /// runs its program, and that copy would keep the lock.
    private static func release(_ descriptor: Int32) {
        _ = flock(descriptor, LOCK_UN)
        _ = close(descriptor)
    }

    private static func take(
        _ path: String, _ refusal: String, advice: String
    ) throws(StorageError) -> Int32 {
        let descriptor = retryingInterrupted {
            POSIX.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0)
        }
        guard descriptor >= 0 else {
            throw StorageError(errno: errno, "cannot be opened", path: path)
        }
        if retryingInterrupted({ flock(descriptor, LOCK_EX | LOCK_NB) }) != 0, errno == EWOULDBLOCK
        {
            _ = close(descriptor)
            throw StorageError(.refused, refusal, path: path, advice: advice)
        }
        // With any other failure the file system has no locks, and the server runs without.
        return descriptor
    }
}
