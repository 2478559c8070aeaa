// The owner of a container's folders, and the user that its server runs as. If the image has a user
// for it, the server never runs as root.

import Messages
import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The rights of a container's first process.
enum ContainerRights {
    /// A user and group to run a server as.
    struct User: Equatable, CustomStringConvertible {
        var uid: uid_t
        var gid: gid_t

        var description: String { "\(uid):\(gid)" }

        /// Reads the user `zookeeper` from the text of a passwd file; nil if it is missing.
        init?(passwd text: String) {
            for line in text.split(separator: "\n") {
                let fields = line.split(separator: ":", omittingEmptySubsequences: false)
                guard fields.count > 3, fields[0] == "zookeeper", let uid = uid_t(fields[2]),
                    let gid = gid_t(fields[3]), uid != 0
                else { continue }
                (self.uid, self.gid) = (uid, gid)
                return
            }
            return nil
        }
    }

    private static let fileSystem = POSIXFileSystem()

    /// Returns the user that a server started as root switches to; nil if it keeps its user.
    ///
    /// Root without any capability has no rights to drop, and can use only its own files. A
    /// launcher that runs as root starts its servers this way.
    static func successor() -> User? {
        guard geteuid() == 0, hasCapabilities,
            let bytes = (try? AtomicFile.read("/etc/passwd", in: fileSystem)) ?? nil
        else { return nil }
        return User(passwd: String(decoding: bytes, as: UTF8.self))
    }

    /// Whether this process has any Linux capability.
    private static var hasCapabilities: Bool {
        let lines = KernelFile.lines("/proc/self/status")
        guard let line = lines.first(where: { $0.hasPrefix("CapEff:") }) else { return true }
        return line.dropFirst("CapEff:".count).contains { $0.isHexDigit && $0 != "0" }
    }

    /// Gives the folders, and everything in them that belongs to another user, to `user`.
    ///
    /// Failures are ignored: on some network file systems the user can use the files anyway. A
    /// later check finds out.
    ///
    /// - Returns: the number of files and folders with a new owner.
    static func give(_ folders: [String], to user: User) -> Int {
        folders.reduce(0) { $0 + ($1 == "/" ? 0 : give($1, to: user, isTop: true)) }
    }

    private static func give(_ path: String, to user: User, isTop: Bool) -> Int {
        var status = stat()
        // Follow a link to the folder itself, but no links inside the folder.
        guard unsafe (isTop ? stat(path, &status) : lstat(path, &status)) == 0 else { return 0 }
        var count = 0
        if status.st_uid != user.uid {
            let result =
                isTop
                ? unsafe chown(path, user.uid, user.gid) : unsafe lchown(path, user.uid, user.gid)
            if result == 0 { count = 1 }
        }
        guard status.st_mode & S_IFMT == S_IFDIR else { return count }
        for name in ((try? fileSystem.list(path)) ?? []).sorted() {
            count += give("\(path)/\(name)", to: user, isTop: false)
        }
        return count
    }

    /// Switches to the user permanently.
    static func become(_ user: User) throws {
        let groups = [user.gid]
        guard unsafe setgroups(1, groups) == 0, setgid(user.gid) == 0, setuid(user.uid) == 0,
            getuid() == user.uid, geteuid() == user.uid, getegid() == user.gid
        else {
            throw LauncherError(
                "the container was started as root, but cannot switch to another user "
                    + "(\(unsafe String(cString: strerror(errno)))): start it as "
                    + "\(user), or with the capabilities CHOWN, SETGID and SETUID")
        }
    }

    /// Throws a complaint about the first data folder, or file in it, that this user cannot use.
    static func check(_ folders: [String], files: Int32 = R_OK) throws {
        for folder in folders {
            let inner = folder + "/version-2"
            for path in [folder, inner] { try check(path, R_OK | W_OK | X_OK, in: folder) }
            for name in ((try? fileSystem.list(inner)) ?? []).sorted() {
                try check("\(inner)/\(name)", files, in: folder)
            }
        }
    }

    private static func check(_ path: String, _ mode: Int32, in folder: String) throws {
        guard unsafe access(path, mode) != 0 else { return }
        let code = errno
        guard code == EACCES || code == EPERM || code == EROFS else { return }
        throw complaint(path, code, in: folder)
    }

    /// Returns a complaint that names the unusable path, the user, the reason and the remedy.
    static func complaint(_ path: String, _ code: Int32, in folder: String) -> LauncherError {
        let reason = unsafe String(cString: strerror(code))
        guard code != EROFS else {
            return LauncherError("\(path) cannot be written (\(reason)): mount it writable")
        }
        let found = LauncherError.nearest(to: path), mounted = LauncherError.nearest(to: folder)
        var status = stat()
        var owner = ""
        if unsafe stat(found, &status) == 0 {
            let mode = String(status.st_mode & 0o7777, radix: 8)
            owner = "; \(found) belongs to \(status.st_uid):\(status.st_gid), mode \(mode)"
        }
        let user = "\(geteuid()):\(getegid())"
        return LauncherError(
            "\(path) cannot be used by \(user), the user of this container (\(reason)\(owner)). "
                + "Run on the host: 'chown -R \(user) DIR', where DIR is the folder mounted at "
                + "\(mounted). Or start the container as root (--user 0, or 'user: root' in "
                + "compose): it then gives the folder to 1000:1000 itself, and continues as "
                + "1000:1000")
    }
}
