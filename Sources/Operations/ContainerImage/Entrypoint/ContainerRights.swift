// The owner of a container's folders, and the user that its server runs as. If the image has a user
// for it, the server never runs as root.

import Messages
import Storage
import SystemCalls

/// The rights of a container's first process.
enum ContainerRights {
    /// A user and group to run a server as.
    struct User: Equatable, CustomStringConvertible {
        var uid: UInt32
        var gid: UInt32

        var description: String { "\(uid):\(gid)" }

        /// Reads the user `zookeeper` from the text of a passwd file; nil if it is missing.
        init?(passwd text: String) {
            for line in text.split(separator: "\n") {
                let fields = line.split(separator: ":", omittingEmptySubsequences: false)
                guard fields.count > 3, fields[0] == "zookeeper", let uid = UInt32(fields[2]),
                    let gid = UInt32(fields[3]), uid != 0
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
        guard OwnProcess.effectiveUser == 0, hasCapabilities,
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
        // Follow a link to the folder itself, but no links inside the folder.
        guard let status = FileStatus(path, followingLink: isTop) else { return 0 }
        var count = 0
        if status.owner != user.uid,
            (try? Files.setOwner(user.uid, user.gid, of: path, followingLink: isTop)) != nil
        {
            count = 1
        }
        guard status.kind == .directory else { return count }
        for name in ((try? fileSystem.list(path)) ?? []).sorted() {
            count += give("\(path)/\(name)", to: user, isTop: false)
        }
        return count
    }

    /// Switches to the user permanently.
    static func become(_ user: User) throws {
        do { try OwnProcess.become(user: user.uid, group: user.gid) } catch {
            throw LauncherError(
                "the container was started as root, but cannot switch to another user "
                    + "(\(error)): start it as "
                    + "\(user), or with the capabilities CHOWN, SETGID and SETUID")
        }
    }

    /// Throws an error about the first data folder, or file in it, that this user cannot use.
    static func check(_ folders: [String], files: Files.Access = .read) throws {
        for folder in folders {
            let inner = folder + "/version-2"
            for path in [folder, inner] { try check(path, [.read, .write, .execute], in: folder) }
            for name in ((try? fileSystem.list(inner)) ?? []).sorted() {
                try check("\(inner)/\(name)", files, in: folder)
            }
        }
    }

    private static func check(_ path: String, _ rights: Files.Access, in folder: String) throws {
        guard let reason = Files.denial(of: rights, path),
            [.accessDenied, .notPermitted, .readOnly].contains(reason)
        else { return }
        throw unusable(path, reason, in: folder)
    }

    /// Returns an error that names the unusable path, the user, the reason and the remedy.
    static func unusable(_ path: String, _ reason: SystemError, in folder: String) -> LauncherError
    {
        guard reason != .readOnly else {
            return LauncherError("\(path) cannot be written (\(reason)): mount it writable")
        }
        let found = LauncherError.nearest(to: path), mounted = LauncherError.nearest(to: folder)
        var owner = ""
        var asOwner = ""
        if let status = FileStatus(found) {
            let mode = String(status.mode, radix: 8)
            owner = "; \(found) belongs to \(status.owner):\(status.group), mode \(mode)"
            if status.owner != 0, status.owner != OwnProcess.effectiveUser {
                asOwner =
                    "Start the container as that owner ('user: \(status.owner)' in compose). Or do one of these. "
            }
        }
        let user = "\(OwnProcess.effectiveUser):\(OwnProcess.effectiveGroup)"
        return LauncherError(
            "\(path) cannot be used by \(user), the user of this container (\(reason)\(owner)). "
                + asOwner
                + "Run on the host: 'chown -R \(user) DIR', where DIR is the folder mounted at "
                + "\(mounted). Or start the container as root (--user 0, or 'user: root' in "
                + "compose): it then gives the folder to 1000:1000 itself, and continues as "
                + "1000:1000")
    }
}
