// System calls on the files of a folder.

internal import ServerProbes
internal import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The kind of a file.
enum FileKind: Equatable {
    case file(size: Int)
    case directory
    /// A link to a directory, a device, a pipe or a socket.
    case other

    /// Returns the kind of a file, or of the file that a link points to; nil if there is none.
    static func of(_ path: String) throws -> FileKind? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            if errno == ENOENT || errno == ENOTDIR { return nil }
            throw StorageError(path, "cannot be read")
        }
        if status.st_mode & S_IFMT == S_IFREG { return .file(size: Int(status.st_size)) }
        // Directories that contain themselves would have no end.
        guard status.st_mode & S_IFMT == S_IFDIR, unsafe lstat(path, &status) == 0,
            status.st_mode & S_IFMT == S_IFDIR
        else { return .other }
        return .directory
    }
}

/// Calls that create files, and never replace one.
enum NewFile {
    /// Returns the directory of a file.
    static func parent(of path: String) -> String {
        guard let cut = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return cut == path.utf8.startIndex ? "/" : String(path[..<cut])
    }

    /// Writes a new file; returns the number of the error, or 0.
    static func write(_ bytes: [UInt8], to path: String, isPublic: Bool) -> CInt {
        let descriptor = Platform.open(
            path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, isPublic ? 0o644 : 0o600)
        guard descriptor >= 0 else { return errno }
        let failure = Platform.writeAll(descriptor, bytes)
        // Some file systems report a full disk only here.
        return Platform.close(descriptor) == 0 || failure != 0 ? failure : errno
    }

    /// Makes a directory; returns the number of the error, or 0.
    static func makeDirectory(_ path: String, isPublic: Bool) -> CInt {
        unsafe mkdir(path, isPublic ? 0o755 : 0o700) == 0 ? 0 : errno
    }
}

extension StorageError {
    /// Makes the error of a system call that has just failed.
    init(_ path: String, _ message: String, _ number: CInt = errno) {
        let code: Code =
            switch number {
            case ENOENT, ENOTDIR: .notFound
            case ENOSPC, EDQUOT: .noSpace
            case EACCES, EPERM, EROFS: .permission
            default: .inputOutput
            }
        self.init(code, "\(message) (\(Platform.text(of: number)))", path: path)
    }
}
