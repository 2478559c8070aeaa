// System calls on the files of a folder.

internal import Storage
internal import SystemCalls

/// The kind of a file.
enum FileKind: Equatable {
    case file(size: Int)
    case directory
    /// A link to a directory, a device, a pipe or a socket.
    case other

    /// Returns the kind of a file, or of the file that a link points to; nil if there is none.
    static func of(_ path: String) throws -> FileKind? {
        guard let status = FileStatus(path) else {
            let error = SystemError.last
            if error.isMissingPath { return nil }
            throw StorageError(path, "cannot be read", error)
        }
        if status.kind == .file { return .file(size: Int(status.size)) }
        // Directories that contain themselves would have no end.
        return FileStatus(path, followingLink: false)?.kind == .directory ? .directory : .other
    }
}

/// Calls that create files, and never replace one.
///
/// Only the owner can read them: even a znode with an open ACL may need a certificate or a login.
enum NewFile {
    /// Returns the directory of a file.
    static func parent(of path: String) -> String {
        guard let cut = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return cut == path.utf8.startIndex ? "/" : String(path[..<cut])
    }

    /// Writes a new file; returns the error, or nil.
    static func write(_ bytes: [UInt8], to path: String) -> SystemError? {
        do {
            try Files.create(path, with: bytes, mode: 0o600)
            return nil
        } catch { return error }
    }

    /// Makes a directory; returns the error, or nil.
    static func makeDirectory(_ path: String) -> SystemError? {
        do {
            try Files.makeDirectory(path, mode: 0o700)
            return nil
        } catch { return error }
    }
}

extension SystemError {
    /// Whether a file is missing, or a directory above it.
    var isMissingPath: Bool { self == .notFound || self == .notDirectory }
}

extension StorageError {
    init(_ path: String, _ message: String, _ error: SystemError) {
        let code: Code =
            switch error {
            case .notFound, .notDirectory: .notFound
            case .noSpace, .overQuota: .noSpace
            case .accessDenied, .notPermitted, .readOnly: .permission
            default: .inputOutput
            }
        self.init(code, "\(message) (\(error))", path: path)
    }
}
