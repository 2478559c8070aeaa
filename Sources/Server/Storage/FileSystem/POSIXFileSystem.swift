#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The real file system.
package final class POSIXFileSystem: FileSystem {
    /// The file system of this machine.
    package init() {}

    /// Returns the names in a directory, sorted.
    package func list(_ directory: String) throws(StorageError) -> [String] {
        guard let stream = unsafe opendir(directory) else {
            throw StorageError(errno: errno, "cannot be listed", path: directory)
        }
        defer { _ = unsafe closedir(stream) }
        var names: [String] = []
        while true {
            // Only `errno` tells an error from the end of the directory.
            errno = 0
            guard let entry = unsafe readdir(stream) else {
                let code = errno
                if code == 0 { return names.sorted() }
                throw StorageError(errno: code, "cannot be listed", path: directory)
            }
            // The entry is valid until the next call, and its name ends with a zero byte.
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                let capacity = MemoryLayout.size(ofValue: unsafe pointer.pointee)
                return unsafe pointer.withMemoryRebound(to: CChar.self, capacity: capacity) {
                    unsafe String(cString: $0)
                }
            }
            if name != ".", name != ".." { names.append(name) }
        }
    }

    /// Returns whether the file or directory exists.
    package func exists(_ path: String) throws(StorageError) -> Bool {
        if unsafe access(path, F_OK) == 0 { return true }
        let code = errno
        if code == ENOENT || code == ENOTDIR { return false }
        throw StorageError(errno: code, "cannot be checked", path: path)
    }

    /// Returns the size of a file in bytes.
    package func size(of path: String) throws(StorageError) -> Int64 {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            throw StorageError(errno: errno, "has no readable size", path: path)
        }
        return Int64(status.st_size)
    }

    /// Opens a file.
    package func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        let flags =
            switch mode {
            // A named pipe without a writer would block here.
            case .read: O_RDONLY | O_NONBLOCK
            case .update: O_RDWR
            case .replace: O_RDWR | O_CREAT | O_TRUNC
            case .privately: O_RDWR | O_CREAT
            }
        let rights: mode_t = mode == .privately ? 0o600 : 0o644
        let descriptor = retryingInterrupted { POSIX.open(path, flags | O_CLOEXEC, rights) }
        guard descriptor >= 0 else {
            throw StorageError(errno: errno, "cannot be opened", path: path)
        }
        let file = POSIXFileHandle(descriptor, path: path)
        guard mode != .read || !POSIX.isStream(descriptor) else {
            throw StorageError(.refused, "is a pipe or a device, and a file is needed", path: path)
        }
        return file
    }

    /// Renames a file, and replaces any file with the new name.
    package func rename(_ path: String, to newPath: String) throws(StorageError) {
        guard POSIX.rename(path, newPath) == 0 else {
            throw StorageError(errno: errno, "cannot be renamed to \(newPath)", path: path)
        }
    }

    /// Removes a file.
    package func remove(_ path: String) throws(StorageError) {
        guard unsafe unlink(path) == 0 else {
            throw StorageError(errno: errno, "cannot be removed", path: path)
        }
    }

    /// Makes a hard link; on a file system that has none, or forbids this one, makes a copy.
    package func link(_ path: String, to newPath: String) throws(StorageError) {
        guard unsafe linkat(AT_FDCWD, path, AT_FDCWD, newPath, AT_SYMLINK_FOLLOW) != 0 else {
            return
        }
        guard errno != EEXIST else {
            throw StorageError(errno: EEXIST, "cannot be created", path: newPath)
        }
        try copy(0..<size(of: path), of: path, to: newPath)
    }

    /// Removes an empty directory.
    package func removeDirectory(_ path: String) throws(StorageError) {
        guard unsafe rmdir(path) == 0 else {
            throw StorageError(errno: errno, "cannot be removed", path: path)
        }
    }

    /// Makes a directory and its missing parents; durable on return.
    package func makeDirectory(_ path: String) throws(StorageError) {
        if try exists(path) { return }
        let parent = AtomicFile.parent(of: path)
        if parent != path { try makeDirectory(parent) }
        guard unsafe mkdir(path, 0o755) == 0 || errno == EEXIST else {
            throw StorageError(errno: errno, "cannot be created", path: path)
        }
        try syncDirectory(parent)
    }

    /// Makes the names in a directory durable.
    package func syncDirectory(_ path: String) throws(StorageError) {
        if PassingFiles.areUsed { return }
        let descriptor = retryingInterrupted {
            POSIX.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0)
        }
        guard descriptor >= 0 else {
            throw StorageError(errno: errno, "cannot be opened", path: path)
        }
        defer { _ = close(descriptor) }
        // Some file systems do not need to sync a directory, and return EINVAL.
        guard syncFully(descriptor) == 0 || errno == EINVAL else {
            throw StorageError(errno: errno, "cannot be synced", path: path)
        }
    }

    /// Returns how many more bytes an ordinary user can write.
    package func freeSpace(at path: String) throws(StorageError) -> Int64 {
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0 else {
            throw StorageError(errno: errno, "has no readable free space", path: path)
        }
        let (bytes, isBeyond) = UInt64(status.f_bavail)
            .multipliedReportingOverflow(by: UInt64(status.f_frsize))
        return isBeyond ? Int64.max : Int64(clamping: bytes)
    }
}

/// System calls with the same names as methods of `POSIXFileSystem`.
enum POSIX {
    /// Whether a descriptor has content but no size, so that it would pass for an empty file.
    static func isStream(_ descriptor: Int32) -> Bool {
        var (status, null) = (stat(), stat())
        guard unsafe fstat(descriptor, &status) == 0,
            [S_IFIFO, S_IFCHR, S_IFBLK].contains(status.st_mode & S_IFMT)
        else { return false }
        return unsafe stat("/dev/null", &null) != 0 || status.st_rdev != null.st_rdev
    }

    static func open(_ path: String, _ flags: Int32, _ mode: mode_t) -> Int32 {
        #if canImport(Glibc)
            unsafe Glibc.open(path, flags, mode)
        #elseif canImport(Musl)
            unsafe Musl.open(path, flags, mode)
        #else
            unsafe Darwin.open(path, flags, mode)
        #endif
    }

    static func rename(_ path: String, _ newPath: String) -> Int32 {
        #if canImport(Glibc)
            unsafe Glibc.rename(path, newPath)
        #elseif canImport(Musl)
            unsafe Musl.rename(path, newPath)
        #else
            unsafe Darwin.rename(path, newPath)
        #endif
    }
}

/// Repeats a call as long as a signal interrupts it.
func retryingInterrupted<Result: SignedInteger>(_ call: () -> Result) -> Result {
    while true {
        let result = call()
        if result != -1 || errno != EINTR { return result }
    }
}

extension StorageError {
    /// Makes the error for an `errno`.
    init(errno code: Int32, _ message: String, path: String, offset: Int64? = nil) {
        let kind: Code =
            switch code {
            case ENOENT, ENOTDIR: .notFound
            case ENOSPC, EDQUOT: .noSpace
            case EACCES, EPERM, EROFS: .permission
            default: .inputOutput
            }
        let reason = unsafe String(cString: strerror(code))
        self.init(kind, "\(message) (\(reason))", path: path, offset: offset)
    }
}
