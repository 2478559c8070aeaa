// Files by their paths: status, rights and owners. Storage's `FileSystem` has their content.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// What the system knows about a file.
package struct FileStatus: Sendable {
    package enum Kind: Sendable { case file, directory, link, pipe, socket, device }

    package let kind: Kind
    /// The rights, such as `0o644`.
    package let mode: Int
    package let owner: UInt32, group: UInt32
    package let size: Int64
    package let device: UInt64, inode: UInt64
    package let linkCount: Int
    /// The time of the last change of the content.
    package let modified: (seconds: Int, nanoseconds: Int)

    /// Reads the status of the file at a path; nil if that fails.
    package init?(_ path: String, followingLink: Bool = true) {
        var status = stat()
        let result = unsafe followingLink ? stat(path, &status) : lstat(path, &status)
        guard result == 0 else { return nil }
        self.init(status)
    }

    package init?(descriptor: CInt) {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return nil }
        self.init(status)
    }

    private init(_ status: stat) {
        kind =
            switch status.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .directory
            case S_IFLNK: .link
            case S_IFIFO: .pipe
            case S_IFSOCK: .socket
            default: .device
            }
        mode = Int(status.st_mode & 0o7777)
        (owner, group, size) = (status.st_uid, status.st_gid, Int64(status.st_size))
        (device, inode) = (UInt64(truncatingIfNeeded: status.st_dev), UInt64(status.st_ino))
        linkCount = Int(status.st_nlink)
        #if canImport(Darwin)
            modified = (status.st_mtimespec.tv_sec, status.st_mtimespec.tv_nsec)
        #else
            modified = (status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
        #endif
    }

    package func isSameFile(as other: FileStatus?) -> Bool {
        device == other?.device && inode == other?.inode
    }
}

/// Calls on paths.
package enum Files {
    /// What a user may do with a file; the empty set asks whether it exists.
    package struct Access: OptionSet, Sendable {
        package let rawValue: CInt
        package init(rawValue: CInt) { self.rawValue = rawValue }

        package static let read = Access(rawValue: R_OK), write = Access(rawValue: W_OK)
        package static let execute = Access(rawValue: X_OK)
    }

    package static func may(_ rights: Access, _ path: String) -> Bool {
        unsafe access(path, rights.rawValue) == 0
    }

    /// The working directory of this process; "." if it is unknown.
    package static var workingDirectory: String {
        var buffer = [CChar](repeating: 0, count: 4096)
        return unsafe getcwd(&buffer, buffer.count) == nil ? "." : text(buffer)
    }

    package static func changeDirectory(to path: String) throws(SystemError) {
        try checked { unsafe chdir(path) }
    }

    /// Returns a path that is valid in any working directory.
    package static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : workingDirectory + "/" + path
    }

    /// Returns the path without links; nil if there is no such file.
    package static func resolved(_ path: String) -> String? {
        var buffer = [CChar](repeating: 0, count: 4097)
        return unsafe realpath(path, &buffer) == nil ? nil : text(buffer)
    }

    /// Returns the target of a symbolic link; nil for anything else.
    package static func target(ofLink path: String) -> String? {
        var buffer = [CChar](repeating: 0, count: 4097)
        return unsafe readlink(path, &buffer, 4096) > 0 ? text(buffer) : nil
    }

    package static func setMode(_ mode: Int, of path: String) throws(SystemError) {
        try checked { unsafe chmod(path, mode_t(mode)) }
    }

    package static func setOwner(
        _ user: UInt32, _ group: UInt32, of path: String, followingLink: Bool = true
    ) throws(SystemError) {
        try checked { unsafe followingLink ? chown(path, user, group) : lchown(path, user, group) }
    }

    package static func makeDirectory(_ path: String, mode: Int) throws(SystemError) {
        try checked { unsafe mkdir(path, mode_t(mode)) }
    }

    /// Removes an empty directory.
    package static func removeDirectory(_ path: String) throws(SystemError) {
        try checked { unsafe rmdir(path) }
    }

    package static func removeFile(_ path: String) throws(SystemError) {
        try checked { unsafe unlink(path) }
    }

    package static func move(_ path: String, to newPath: String) throws(SystemError) {
        try checked { unsafe rename(path, newPath) }
    }

    /// The folder for temporary files.
    package static var temporaryFolder: String { ProcessEnvironment["TMPDIR"] ?? "/tmp" }

    /// Opens a new file that has no name; until then, its path begins with `prefix`.
    package static func openUnnamed(_ prefix: String) throws(SystemError) -> CInt {
        var name = template(prefix)
        let descriptor = try checked { unsafe mkstemp(&name) }
        unsafe unlink(name)
        return descriptor
    }

    /// Creates a directory whose path begins with `prefix`, and returns that path.
    package static func makeUniqueDirectory(_ prefix: String) throws(SystemError) -> String {
        var name = template(prefix)
        guard unsafe mkdtemp(&name) != nil else { throw .last }
        return text(name)
    }

    private static func template(_ prefix: String) -> [CChar] {
        Array((prefix + String(repeating: "X", count: 6)).utf8CString)
    }

    /// Writes a new file; fails if the path exists.
    package static func create(_ path: String, with bytes: [UInt8], mode: Int) throws(SystemError) {
        let descriptor = try Descriptor.open(path, [.write, .create, .exclusive], mode: mode)
        do { try Descriptor.write(bytes, to: descriptor) } catch {
            Descriptor.close(descriptor)
            throw error
        }
        // Some file systems report a full disk only here.
        guard close(descriptor) == 0 else { throw .last }
    }

    /// Returns when all files are on the disks.
    package static func flushAll() { sync() }

    /// Returns why this user may not use a file in this way; nil if the user may.
    package static func denial(of rights: Access, _ path: String) -> SystemError? {
        unsafe access(path, rights.rawValue) == 0 ? nil : .last
    }
}

/// Returns the text of a C string in a buffer.
func text(_ buffer: [CChar]) -> String {
    String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
