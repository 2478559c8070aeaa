import Messages
import Specs
import Storage
import SystemCalls

/// The user of the servers, on a host where this program runs as root.
///
/// The owner of a server's folder decides who runs the server. The programs and the record stay root's.
package enum ServiceUser {
    private static let usualName = "aviaryzk"
    /// Has a file for each user whose servers the launcher has adopted.
    private static let adoptedFolder = SSHSettings().directory + "/.users"
    /// The beginnings of the names in a data directory.
    private static let dataNames = [
        "version-2", "myid", "initialize", "identity", "aviary-", ".aviary-", "before-re",
        "restoring",
        "recovering", "replaced-by-recovery", "acceptLoss", "lost+found", "kerberos.rcache",
        "zoo.cfg.dynamic", "zookeeper_server.pid",
    ]

    private static var accounts: [UserAccount] {
        guard OwnProcess.user == 0 else { return [] }
        return ([usualName] + ((try? POSIXFileSystem().list(adoptedFolder)) ?? [])).compactMap {
            UserAccount(named: $0)
        }
    }

    static func owner(of path: String) -> UserAccount? {
        accounts.first { $0.id == FileStatus(path)?.owner }
    }

    private static func owns(_ path: String) -> Bool { owner(of: path) != nil }

    /// Returns the user that has a folder above this path.
    private static func owner(above path: String) -> UserAccount? {
        let accounts = accounts
        let owners = path.indices.filter { path[$0] == "/" }.compactMap {
            FileStatus(String(path[...$0]))?.owner
        }
        return owners.compactMap { id in accounts.first { $0.id == id } }.last
    }

    /// Lets the servers in an ensemble's folder keep the user that has run them so far.
    package static func keep(_ name: String, for ensemble: String) throws {
        try POSIXFileSystem().makeDirectory(adoptedFolder)
        try LauncherFile.write("", to: "\(adoptedFolder)/\(name)")
        try LauncherFile.write(name + "\n", to: ensemble + "/user")
    }

    /// Runs `body` as the user if the path is in one of its folders.
    ///
    /// So the server can read new files, and root follows no symbolic link of the server.
    static func acting<Result>(on path: String, _ body: () throws -> Result) throws -> Result {
        guard let user = owner(above: path) else { return try body() }
        return try OwnProcess.acting(as: user, body)
    }

    /// Returns why the user cannot get the folder of a server, or its data directories.
    package static func obstacle(_ folder: String, data: [String]) -> String? {
        guard SystemdService.isThere else { return "the host needs systemd, and root or sudo" }
        // A folder that is still to be made gets its rights by the umask.
        let newMode = ~(Int(Command.run(["sh", "-c", "umask"]).output.prefix(4), radix: 8) ?? 0)
        for path in [folder] + data where !owns(path) {
            if path.hasPrefix("/usr/") { return "its unit makes /usr read-only" }
            var above = path.indices.filter { path[$0] == "/" }.map { String(path[...$0]) }
            // `hand` opens the ensemble's folder.
            if path == folder { above = above.dropLast() }
            if let closed = above.first(where: {
                (FileStatus($0)?.mode ?? newMode) & 1 == 0 && !owns($0)
            }
            ) {
                return "other users cannot enter \(closed)"
            }
            let names = path == folder ? [] : (try? POSIXFileSystem().list(path)) ?? []
            let other = names.first {
                !dataNames.contains(where: $0.hasPrefix) && !data.contains("\(path)/\($0)")
            }
            if let other { return "\(path) has other files too, such as \(other)" }
        }
        return nil
    }

    /// Gives the files of a stopped server to the user, or back to root.
    static func hand(_ folder: String, data: [String], toUser: Bool) throws {
        guard FileStatus(folder) != nil else { return }
        let ensemble = String(folder[..<(folder.lastIndex(of: "/") ?? folder.endIndex)])
        let name = LauncherFile.firstLine(ensemble + "/user") ?? usualName
        if toUser {
            if let reason = obstacle(folder, data: data) {
                throw LauncherError(
                    "cannot be given to the user \(name): \(reason). Correct that, or write 'serviceUser: false' into the spec"
                )
            }
            if UserAccount(named: name) == nil {
                try run(
                    "useradd", "--system", "--user-group", "--home-dir", "/nonexistent", "--shell",
                    "/usr/sbin/nologin", name)
            }
            try open(ensemble, to: name)
            // Other users can be in the group of an adopted one.
            if name != usualName { try Files.setMode(0o700, of: folder) }
        }
        for path in ([folder] + data).filter({ FileStatus($0) != nil }).sorted()
        where owner(above: path) == nil && (toUser || owns(path)) {
            // An adopted server can share its data directory with other files.
            if toUser, name != usualName, path != folder, owner(of: path)?.name == name { continue }
            try run("chown", "-hR", toUser ? name + ":" : "0:0", Files.resolved(path) ?? path)
        }
    }

    /// Lets the user, and no other one, pass through the ensemble's folder.
    private static func open(_ ensemble: String, to name: String) throws {
        try run("chgrp", UserAccount(named: name).map { String($0.group) } ?? name, ensemble)
        try Files.setMode(0o710, of: ensemble)
    }

    private static func run(_ words: String...) throws(LauncherError) {
        let result = Command.run(["env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"] + words)
        guard result.code == 0 else { throw LauncherError("\(words[0]): \(result.complaint)") }
    }
}
