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
        let rights: mode_t = mode == .replace ? Self.limited(0o644, at: path) : 0o600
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
        try makeDirectory(path, mode: Self.limited(0o755, at: path))
    }

    func makeDirectory(_ path: String, mode: mode_t) throws(StorageError) {
        guard unsafe mkdir(path, mode) == 0 || errno == EEXIST else {
            throw StorageError(errno: errno, "cannot be created", path: path)
        }
        try syncDirectory(AtomicFile.parent(of: path))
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

// Who besides the server's user may read its data. A directory with data gives other users no rights,
// and a new file gets no more than its directory. The group keeps its rights only where that was set up.
extension POSIXFileSystem {
    /// Makes a directory that other users cannot read, or closes an existing one of this user.
    package func makePrivateDirectory(_ path: String) throws(StorageError) {
        let parent = AtomicFile.parent(of: path)
        guard let own = POSIX.status(of: path) else {
            try makeDirectory(parent)
            let isShared = POSIX.status(of: parent).map(Self.isSharedWithGroup) ?? false
            return try makeDirectory(path, mode: isShared ? 0o750 : 0o700)
        }
        guard own.st_uid == geteuid(), own.st_mode & S_IFMT == S_IFDIR, own.st_mode & 0o007 != 0
        else { return }
        let isShared =
            own.st_gid != getegid()
            || [own, POSIX.status(of: parent)].contains { $0.map(Self.isSharedWithGroup) == true }
        // Some network file systems have no modes, and the data must stay usable there.
        _ = unsafe chmod(path, own.st_mode & (isShared ? 0o7770 : 0o7700))
    }

    /// Whether the group of new files in a directory was chosen to have access.
    ///
    /// Kubernetes sets the set-group-ID bit for `fsGroup`. OpenShift and the image give the group more
    /// rights than other users.
    private static func isSharedWithGroup(_ directory: stat) -> Bool {
        let mode = directory.st_mode
        return mode & S_ISGID != 0
            || directory.st_gid == getegid() && (mode >> 3) & ~mode & 0o7 != 0
    }

    /// Returns `mode` without the rights of users who cannot enter the data directory that has `path`.
    static func limited(_ mode: mode_t, at path: String) -> mode_t {
        guard path.contains("/version-2"),
            let parent = POSIX.status(of: AtomicFile.parent(of: path))?.st_mode, parent & 0o001 == 0
        else { return mode }
        return mode & (parent & 0o010 == 0 ? 0o700 : 0o770)
    }
}

/// System calls with the same names as methods of `POSIXFileSystem`.
enum POSIX {
    static func status(of path: String) -> stat? {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? status : nil
    }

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
