// Where a host keeps jobs that can start a server again: the crontabs of users and of the system, and
// the script for each boot. Each is replaced as a whole.

import Formats
import Messages
import ServerHosts
internal import Storage
import SystemCalls

/// A crontab or a start script of this host.
enum JobFile: Equatable {
    /// The crontab of a user, which only the program `crontab` may change.
    case user(String)
    case file(String, JobTable.Form)

    private static let sizeMax = 1 << 20
    /// Where cron keeps the crontabs of all users, on different systems.
    private static let spools = [
        "/var/spool/cron/crontabs", "/var/spool/cron/tabs", "/var/spool/cron", "/etc/crontabs",
    ]

    /// Returns all of them that this user may read; `root` is the folder of the system's files.
    static func all(below root: String = "") -> [JobFile] {
        let fileSystem = POSIXFileSystem()
        func names(_ path: String) -> [String] {
            ((try? fileSystem.list(root + path)) ?? []).filter { !$0.hasPrefix(".") }.sorted()
        }
        var users: [String] = []
        if OwnProcess.user == 0 {
            let spool = spools.first { (try? fileSystem.exists(root + $0)) ?? false }
            users = names(spool ?? "/nowhere").filter { UserAccount(named: $0) != nil }
        } else if root.isEmpty, let own = UserAccount(id: OwnProcess.user) {
            users = [own.name]
        }
        let isDebian = (try? fileSystem.exists(root + "/etc/debian_version")) ?? false
        // An earlier release has also changed files that cron skips.
        let jobs = names("/etc/cron.d").filter { name in
            isRead(name, byDebian: isDebian)
                || KernelFile.text("\(root)/etc/cron.d/\(name)")?.contains("# aviary takeover ")
                    ?? false
        }
        let files = ["/etc/crontab"] + jobs.map { "/etc/cron.d/\($0)" }
        var scripts: [String] = []
        for path in ["/etc/rc.local", "/etc/rc.d/rc.local"] {
            // One of them can be a link to the other one.
            guard let found = Files.resolved(root + path), !scripts.contains(found) else {
                continue
            }
            scripts.append(found)
        }
        var all = users.map { JobFile.user($0) }
        for path in files {
            if let found = Files.resolved(root + path) { all.append(.file(found, .systemCrontab)) }
        }
        return all + scripts.map { JobFile.file($0, .script) }
    }

    /// Whether cron reads a file of this name in /etc/cron.d: Debian's cron, or cronie.
    static func isRead(_ name: String, byDebian isDebian: Bool) -> Bool {
        guard isDebian else {
            return !["~", ".rpmsave", ".rpmorig", ".rpmnew"].contains { name.hasSuffix($0) }
        }
        return name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) }
    }

    /// The user whose jobs these are; root for scripts.
    var user: String {
        if case .user(let name) = self { name } else { "root" }
    }

    /// Allows one takeover at a time to change jobs: several servers can have theirs in one file.
    static func lock(in folder: String) throws -> TakeoverLock {
        try TakeoverRecord.makeFolder(folder)
        return try TakeoverLock(folder + "/jobs.lock", isCreating: true, seconds: 25)
    }

    /// Its name, for people.
    var title: String {
        switch self {
        case .user(let name): "the crontab of \(name)"
        case .file(let path, _): path
        }
    }

    /// Reads the jobs; nil if there are none that can be read.
    func table(port: Int) -> JobTable? {
        switch self {
        case .user(let name):
            let shown = Command.run(["crontab"] + option(name) + ["-l"], seconds: 10)
            guard shown.code == 0 else { return nil }
            var table = JobTable(shown.output, .crontab, port: port, user: name)
            table.isWhole = !shown.output.unicodeScalars.contains("\u{FFFD}")
            return table
        case .file(let path, let form):
            guard
                let bytes = try? AtomicFile.read(
                    path, in: POSIXFileSystem(), sizeMax: JobFile.sizeMax)
            else { return nil }
            let text = String(decoding: bytes, as: UTF8.self)
            var table = JobTable(text, form, port: port)
            table.isWhole = Array(text.utf8) == bytes
            return table
        }
    }

    /// Whether this user may change it.
    var isWritable: Bool {
        guard case .file(let path, _) = self else { return true }
        let folder = path.split(separator: "/").dropLast().map { "/\($0)" }.joined()
        return Files.may(.write, path) && Files.may(.write, folder)
    }

    /// Replaces the jobs.
    func write(_ table: JobTable) throws {
        switch self {
        case .user(let name):
            try TakeoverRecord.makeFolder()
            let new = "\(TakeoverRecord.folder)/crontab.\(name)"
            defer { try? POSIXFileSystem().remove(new) }
            try put(table, at: new, .replace)
            try run(["crontab"] + option(name) + [new])
        case .file(let path, _):
            // Cron skips names that begin with a dot. The copy keeps the owner, the mode and the
            // label of SELinux, without which cron ignores it.
            let parts = path.split(separator: "/").map { "/\($0)" }
            let new = parts.dropLast().joined() + "/.\(parts.last?.dropFirst() ?? "").aviary"
            try run(["cp", "-a", path, new])
            do {
                try put(table, at: new, .update)
                try POSIXFileSystem().rename(new, to: path)
            } catch {
                try? POSIXFileSystem().remove(new)
                throw error
            }
        }
    }

    private func put(_ table: JobTable, at path: String, _ mode: OpenMode) throws(StorageError) {
        let file = try POSIXFileSystem().open(path, mode)
        try file.truncate(to: 0)
        try file.write(Array(table.text.utf8).rawSpan, at: 0)
        try file.sync()
    }

    private func run(_ words: [String]) throws(LauncherError) {
        let done = Command.run(words, seconds: 10)
        guard done.code == 0 else { throw LauncherError("\(title): \(done.complaint)") }
    }

    /// Only root may name a user.
    private func option(_ user: String) -> [String] { OwnProcess.user == 0 ? ["-u", user] : [] }

    /// What an operator types to make a line a comment.
    func remedy(line: Int, byRoot isRoot: Bool = OwnProcess.user == 0) -> String {
        edit(line, "s/^/\(mark)/", isRoot)
    }

    /// What an operator types to undo `remedy`.
    func withdrawal(line: Int, byRoot isRoot: Bool = OwnProcess.user == 0) -> String {
        edit(line, "s/^\(mark)//", isRoot)
    }

    private var mark: String {
        if case .file(_, let form) = self { form.mark } else { JobTable.Form.crontab.mark }
    }

    private func edit(_ line: Int, _ change: String, _ isRoot: Bool) -> String {
        let edit = "'\(line)\(change)'"
        switch self {
        case .user(let name):
            let tool = isRoot ? "crontab -u \(ShellWord.quoted(name))" : "crontab"
            return "\(tool) -l | sed \(edit) | \(tool) -"
        case .file(let path, _): return "sed -i \(edit) \(ShellWord.quoted(path))"
        }
    }
}
