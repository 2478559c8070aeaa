// How a process was started, as Linux shows it in /proc. With this, the same program can be started
// again.

internal import Configuration
import Formats
import ServerHosts
internal import Storage
import SystemCalls

/// The command line and the surroundings of a process.
struct ProcessImage: Equatable {
    /// The program and its arguments.
    var words: [String]
    /// The variables, each as `NAME=value`.
    var environment: [String]
    /// The working directory.
    var directory: String
    /// The file that gets its standard output; nil if that is no regular file.
    var output: String?
    /// The user and the group, as numbers.
    var user: UInt32
    var group: UInt32
    /// The limit of open files.
    var openFilesMax: Int?
    /// The ports at which a server of Apache ZooKeeper listens; nil for other programs, and if unknown.
    var ports: Set<Int>?

    /// Reads them; nil if the process has ended, or belongs to another user.
    init?(of pid: Int32) {
        func list(_ name: String) -> [String]? {
            KernelFile.text("/proc/\(pid)/\(name)").map {
                $0.split(separator: "\0").map(String.init)
            }
        }
        guard let words = list("cmdline"), !words.isEmpty, let environment = list("environ"),
            let directory = Files.target(ofLink: "/proc/\(pid)/cwd"),
            let status = FileStatus("/proc/\(pid)")
        else { return nil }
        self.words = words
        self.environment = environment
        self.directory = directory
        user = status.owner
        group = status.group
        let isFile = FileStatus("/proc/\(pid)/fd/1")?.kind == .file
        output = isFile ? Files.target(ofLink: "/proc/\(pid)/fd/1") : nil
        let limit = KernelFile.lines("/proc/\(pid)/limits").first { $0.hasPrefix("Max open files") }
        openFilesMax = limit?.split(separator: " ").dropFirst(3).first.flatMap { Int($0) }
        if LocalServer.product(in: words) == .apache {
            ports = LocalServer.ports(of: pid, among: LocalServer.listeningSockets)
        }
    }

    /// Reads what every user may see of a process if the rest is hidden.
    init(visibleOf pid: Int32) {
        if let image = ProcessImage(of: pid) {
            self = image
            return
        }
        let words = (KernelFile.text("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
        let status = FileStatus("/proc/\(pid)")
        self.init(
            words: words.map(String.init), user: status?.owner ?? OwnProcess.user,
            group: status?.group ?? OwnProcess.group)
    }

    init(
        words: [String], environment: [String] = [], directory: String = "/", output: String? = nil,
        user: UInt32 = 0, group: UInt32 = 0, openFilesMax: Int? = nil
    ) {
        self.words = words
        self.environment = environment
        self.directory = directory
        self.output = output
        self.user = user
        self.group = group
        self.openFilesMax = openFilesMax
    }

    /// The names of the user and the group; nil if one of them has no name.
    var ownerNames: (name: String, group: String)? {
        guard let owner = UserAccount(id: user), let group = UserAccount.name(ofGroup: group) else {
            return nil
        }
        return (owner.name, group)
    }

    /// Starts the program in a session of its own; returns its process id.
    func start(logging log: String) -> Int32? {
        guard
            let descriptor = try? Descriptor.open(
                output ?? log, [.write, .create, .append], mode: 0o640)
        else { return nil }
        defer { Descriptor.close(descriptor) }
        try? Descriptor.setOwner(user, group, of: descriptor)
        let limit = openFilesMax.map { "ulimit -n \($0) 2>/dev/null; " } ?? ""
        var command = ["-c", "cd \"$0\" && { \(limit)exec \"$@\"; }", directory]
        if OwnProcess.user == 0, user != 0 { command += setpriv }
        return try? Processes.spawn(
            "/bin/sh", command + words, adding: environment, [(descriptor, 1), (descriptor, 2)])
    }

    /// Returns the command with which cron or a script starts the program; nil if the user who runs it
    /// there may not do that.
    func line(of name: String, logging log: String) -> String? {
        guard let runner = UserAccount(named: name)?.id, runner == user || runner == 0 else {
            return nil
        }
        var command = ["exec", "env"]
        let kept = ServerEnvironment.keptName + "="
        command += environment.filter { $0.hasPrefix(kept) && $0 != kept }
        if runner != user { command += setpriv }
        let limit = openFilesMax.map { "ulimit -n \($0) 2>/dev/null; " } ?? ""
        let quoted = (command + words).map { ShellWord.quoted($0) }.joined(separator: " ")
        let file = ShellWord.quoted(output ?? log)
        // In the background, it does not belong to cron any more.
        return "(cd \(ShellWord.quoted(directory)) && { \(limit)\(quoted) >>\(file) 2>&1; }) "
            + "</dev/null &"
    }

    /// The words before a command that root runs as the user of this program.
    var setpriv: [String] {
        [
            "setpriv", "--reuid=\(user)", "--regid=\(group)",
            ownerNames == nil ? "--clear-groups" : "--init-groups",
        ]
    }
}
