// What has started a server of this machine, and would start it again after it has ended.

import ServerHosts
internal import Storage

/// The program that keeps a server running.
enum ServerStarter: Equatable {
    /// A systemd unit.
    case unit(String)
    /// No program: the server stays down if it ends.
    case nothing
    /// Another program, by its name.
    case program(String)
    /// Processes that still run, such as a script with a loop, the outermost one first.
    ///
    /// What they do after the end of the server is not known.
    case parents([RunningProcess])
    /// A shell in a terminal, which waits for the server.
    case terminal(RunningProcess)

    /// Programs that start their servers again.
    private static let supervisors: Set = [
        "circusd", "dinit", "god", "monit", "runsv", "s6-supervise", "supervise", "supervisord",
    ]
    /// Programs that start each command once.
    ///
    /// The lines of cron are judged elsewhere.
    private static let launchers: Set = [
        "atd", "cron", "crond", "dropbear", "login", "sshd", "sshd-session",
    ]
    /// Programs that only wait for their command, and the one of a session that adopts processes.
    private static let waiting: Set = [
        "catatonit", "docker-init", "doas", "dumb-init", "flock", "init", "nsenter", "run-parts",
        "runuser", "screen", "script", "setsid", "strace", "su", "sudo", "systemd", "time",
        "timeout", "tini", "tmux: server", "unshare",
    ]

    /// Finds the program that keeps a process running.
    init(of pid: Int32) {
        if let unit = ServerStarter.unit(of: pid) {
            self = .unit(unit)
            return
        }
        let group = ServerStarter.group(of: pid)
        let main = group.hasSuffix(".service") ? ServerStarter.mainProcess(of: group) : nil
        self.init(RunningProcess.line(from: pid), group: group, main: main)
    }

    /// Judges a server by its parents.
    ///
    /// `line` begins with the server, and the parent of each process follows it. `main` is the main
    /// process of the systemd unit `group`.
    init(_ line: [RunningProcess], group: String = "", main: Int32? = nil) {
        var unknown: [RunningProcess] = []
        for (child, parent) in zip(line, line.dropFirst()) {
            let name = parent.name
            if ServerStarter.supervisors.contains(name) || name.hasPrefix("PM2") {
                self = .program("\(name) (process \(parent.pid))")
                return
            }
            if ServerStarter.launchers.contains(name) { break }
            if parent.isTerminalShell(of: child) {
                guard unknown.isEmpty, child.group == parent.foreground else { break }
                self = .terminal(parent)
                return
            }
            // A unit runs a script, and the script the server; or the unit is one of a user.
            if parent.pid == main || name == "systemd" && group.hasSuffix(".service") {
                self = .program("\(name) in the systemd unit \(group)")
                return
            }
            // What has started another program than a shell has nothing to do with the server.
            guard unknown.first?.isShell ?? true, !ServerStarter.onlyWaits(parent) else { continue }
            unknown.insert(parent, at: 0)
        }
        self = unknown.isEmpty ? .nothing : .parents(unknown)
    }

    /// Whether a process ends, or does nothing more, after its command has ended.
    static func onlyWaits(_ process: RunningProcess) -> Bool {
        // Another takeover may have started the server a moment ago.
        if waiting.contains(process.name) || process.name.hasPrefix("aviary") { return true }
        // systemd waits for this script at boot. A loop that it has left is not the first of its session.
        if process.name == "rc.local" { return process.pid == process.session }
        // Apache's own script waits if ZOO_NOEXEC is set.
        return process.words.prefix(2).contains { $0.split(separator: "/").last == "zkServer.sh" }
    }

    /// The scripts that have started the server and still run.
    var parents: [RunningProcess] { if case .parents(let all) = self { all } else { [] } }

    /// What prevents a takeover, with the words to type; nil if nothing does.
    var problem: String? {
        guard let first = parents.first else { return nil }
        return "\(first.title) has started it, still runs, and may start it again.\n"
            + "If it can do that, \(ServerStarter.remedy(parents))\n"
            + "Then type the same again. If it cannot, add --accept-jobs"
    }

    /// Names what starts one of several servers at the same port; nil if that is not known.
    var advice: String? {
        guard let first = parents.first else { return nil }
        return "\(first.title) starts one of them. If it should not, "
            + ServerStarter.remedy(parents)
    }

    static func remedy(_ parents: [RunningProcess]) -> String {
        // Another program can have other work, too.
        guard parents.allSatisfy(\.isShell) else { return "stop that program first" }
        return "type on that host: kill \(parents.map { String($0.pid) }.joined(separator: " "))"
    }

    /// The last part of the process's control group, such as `zookeeper.service`.
    static func group(of pid: Int32) -> String {
        let lines = KernelFile.lines("/proc/\(pid)/cgroup")
        let unit =
            lines.first { $0.hasPrefix("0::") } ?? lines.first { $0.contains("name=systemd") }
        return unit?.split(separator: "/").last.map(String.init) ?? ""
    }

    /// Returns the main process of a systemd unit.
    private static func mainProcess(of unit: String) -> Int32? {
        let shown = Command.run(
            ["systemctl", "show", "--property=MainPID", "--value", unit], seconds: 5)
        return Int32(shown.output.prefix { $0 != "\n" })
    }

    /// Returns the systemd unit that runs the process.
    ///
    /// A process can also be in the unit of a shell or of another tool that has started it.
    private static func unit(of pid: Int32) -> String? {
        let unit = group(of: pid)
        // This one runs a script with other things, too. Systemd takes what is left of it for the service.
        guard unit.hasSuffix(".service"), unit != "rc-local.service" else { return nil }
        let shown = Command.run(
            ["systemctl", "show", "--property=MainPID,SourcePath", unit], seconds: 5)
        return runs(pid, shown.output) ? unit : nil
    }

    /// Returns whether a unit with these properties exists for this process.
    ///
    /// A unit that systemd has made from a script in /etc/init.d does not know its process.
    static func runs(_ pid: Int32, _ properties: String) -> Bool {
        let lines = properties.split(separator: "\n")
        return lines.contains("MainPID=\(pid)")
            || lines.contains("MainPID=0")
                && lines.contains {
                    $0.hasPrefix("SourcePath=") && HostSystem.isInitScript($0.dropFirst(11))
                }
    }
}
