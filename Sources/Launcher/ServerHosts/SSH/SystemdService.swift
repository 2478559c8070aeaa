// A server that systemd runs, on a host that has systemd. It starts again after a reboot.

internal import Configuration
package import Messages
internal import Storage
import SystemCalls

/// The systemd unit of one server, which the launcher manages.
package struct SystemdService {
    private let path: String
    private let id: Int

    /// Creates the unit of the server whose folder is `path`.
    package init(path: String, id: Int) {
        self.path = path
        self.id = id
    }

    /// Whether systemd runs this machine, and this user may control it.
    package static var isThere: Bool { isRunning && OwnProcess.user == 0 }

    static var isRunning: Bool { FileStatus("/run/systemd/system") != nil }

    /// Those of the package's unit; a test compares them.
    private static let restrictions = """
        ProtectSystem=yes
        NoNewPrivileges=yes
        CapabilityBoundingSet=
        PrivateDevices=yes
        ProtectClock=yes
        ProtectControlGroups=yes
        ProtectHostname=yes
        ProtectKernelLogs=yes
        ProtectKernelModules=yes
        ProtectKernelTunables=yes
        LockPersonality=yes
        MemoryDenyWriteExecute=yes
        RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
        RestrictNamespaces=yes
        RestrictRealtime=yes
        RestrictSUIDSGID=yes
        SystemCallArchitectures=native
        """

    /// Throws if this host ends all processes of a user at logout, because ssh logs out after each
    /// command.
    package static func requireLastingProcesses() throws(LauncherError) {
        guard OwnProcess.user != 0, isRunning else { return }
        let answer = Command.run(
            [
                "busctl", "get-property", "org.freedesktop.login1", "/org/freedesktop/login1",
                "org.freedesktop.login1.Manager", "KillUserProcesses", "KillOnlyUsers",
                "KillExcludeUsers",
            ], seconds: 5)
        let user = Command.run(["id", "-un"]).output.split(separator: "\n").first ?? ""
        guard answer.code == 0, endsProcesses(of: String(user), answer.output) else { return }
        throw LauncherError(
            "this host kills a user's processes when the user logs out (KillUserProcesses=yes), the server "
                + "too. Log in as root ('ssh: {user: root}' in the spec), or add the user to "
                + "KillExcludeUsers in /etc/systemd/logind.conf there")
    }

    /// Returns whether a logout ends the processes of a user.
    ///
    /// `answer`: the values of `KillUserProcesses`, `KillOnlyUsers` and `KillExcludeUsers`, as
    /// `busctl` prints them: `b true` and `as 2 "root" "web"`.
    static func endsProcesses(of user: String, _ answer: String) -> Bool {
        let lines = answer.split(separator: "\n")
        guard lines.first == "b true", lines.count == 3 else { return lines.first == "b true" }
        let lists = lines.dropFirst().map { $0.split(separator: " ").dropFirst(2) }
        let quoted = Substring("\"\(user)\"")
        return (lists[0].isEmpty || lists[0].contains(quoted)) && !lists[1].contains(quoted)
    }

    package var name: String {
        let parts = path.split(separator: "/").suffix(2)
        return "aviary-\(parts.joined(separator: "-")).service"
    }

    private var file: String { "/etc/systemd/system/" + name }

    private static let mark = "# Written by aviary's launcher, which also removes it."

    /// The text of the installed unit with this name, if there is one.
    private var installed: String? { try? LauncherFile.text(file) }

    /// Whether there is a unit with this name that the launcher has written.
    var isInstalled: Bool { installed?.hasPrefix(SystemdService.mark) ?? false }

    /// Returns the version of systemd, from the first line of `systemctl --version`.
    static func version(_ text: String) -> Int? {
        let words = text.split(whereSeparator: \.isWhitespace)
        return words.count > 1 ? Int(words[1].prefix { $0.isNumber }) : nil
    }

    /// Returns the text of the unit.
    ///
    /// Before version 240 systemd cannot append to a file, so the server writes its log itself.
    func text(
        _ binary: String, _ variables: [String], version: Int = 240, user: String? = nil,
        dataFolders: [String] = []
    )
        -> String
    {
        let log = path + "/server.log"
        let asUser = user != nil
        // Adopted servers often have their data in /usr/local.
        let writable = dataFolders.filter { $0.hasPrefix("/usr/") }.map {
            "\nReadWritePaths=\(SystemdText.quoted($0))"
        }
        let appends = version >= 240 && !asUser
        var all = variables + ["AVIARY_PID_FILE=\(path)/server.pid"]
        if !appends, !asUser { all.append("AVIARY_LOG_FILE=\(log)") }
        let environment = all.map { "Environment=\(SystemdText.quoted($0))\n" }.joined()
        let output = appends ? "append:" + SystemdText.unquoted(log) : "journal"
        let (program, folder) = (SystemdText.argument(binary), SystemdText.argument(path))
        // systemd would open the log as root, in a folder of the user.
        let restricted = """
            /bin/sh -c 'exec "$$0" server "$$1/zoo.cfg" >>"$$1/server.log" 2>&1' \(program) \(folder)
            User=\(user ?? "")\(writable.joined())
            \(Self.restrictions)
            """
        let plain =
            "\(SystemdText.quoted(binary)) server \(SystemdText.argument(path + "/zoo.cfg"))"
        return """
            \(SystemdService.mark)
            [Unit]
            Description=ZooKeeper server \(id) in \(SystemdText.unquoted(path))
            After=network-online.target
            Wants=network-online.target
            \(SystemdText.mounts(for: [path] + dataFolders))

            [Service]
            ExecStart=\(asUser ? restricted : plain)
            \(environment)StandardOutput=\(output)
            StandardError=inherit
            Restart=on-failure
            RestartSec=2
            TimeoutStopSec=30
            LimitNOFILE=65536
            LimitNICE=-4

            [Install]
            WantedBy=multi-user.target

            """
    }

    func start(_ binary: String, _ variables: [String]) throws {
        guard installed == nil || isInstalled else {
            throw LauncherError(
                "\(file) exists, but the launcher did not write it ("
                    ++ "'\(run: .render, "systemd")' writes "
                    ++ "units of this name). Its server may run with its own data. Give this "
                    ++ "ensemble another name, or move that server's data and then type on that "
                    ++ "host: systemctl disable --now \(name); rm \(file)")
        }
        let version = SystemdService.version(Command.run(["systemctl", "--version"]).output)
        let keys = PropertiesFile(try LauncherFile.text(path + "/zoo.cfg") ?? "")
        let unit = text(
            binary, variables, version: version ?? 240, user: ServiceUser.owner(of: path)?.name,
            dataFolders: ["dataDir", "dataLogDir"].compactMap { keys[$0]?.value })
        try AtomicFile.write(Array(unit.utf8), to: file, in: POSIXFileSystem())
        try tell(["daemon-reload"])
        try tell(["reset-failed", name], mayFail: true)
        try tell(["enable", "--now", "--no-block", name])
        // Wait for the process, or the next check would take the server for one that has ended.
        let process = LocalProcess(path: path, id: id)
        for _ in 0..<500 where process.pid == nil { MonotonicClock.sleep(milliseconds: 10) }
        if process.pid == nil { try requireAttempt() }
    }

    /// Throws if systemd could not even run the program: then the server has no log.
    private func requireAttempt() throws(LauncherError) {
        let shown = Command.run(["systemctl", "show", "--property", "ExecMainStatus", name]).output
        guard let status = SystemdService.failedStep(shown) else { return }
        throw LauncherError(
            "systemd could not run the program (exit status \(status)). The reason is in its "
                + "journal. Type on that host: journalctl --unit \(name) --lines 5")
    }

    /// Returns the exit status in `ExecMainStatus=203` if it is one of systemd's own, which stand
    /// for a step before the start of the program.
    static func failedStep(_ text: String) -> Int? {
        let digits = text.split(separator: "=").last?.prefix { $0.isNumber } ?? ""
        return Int(digits).flatMap { (200...245).contains($0) ? $0 : nil }
    }

    /// Stops the server, also for the next boot; returns false if that fails.
    func stop() -> Bool {
        (try? tell(["disable", "--now", "--no-block", name])) != nil
    }

    func remove() {
        guard isInstalled else { return }
        _ = stop()
        try? POSIXFileSystem().remove(file)
        try? tell(["daemon-reload"])
    }

    private func tell(_ words: [String], mayFail: Bool = false) throws(LauncherError) {
        let result = Command.run(["systemctl"] + words)
        guard result.code == 0 || mayFail else {
            throw LauncherError(
                "systemctl \(words.joined(separator: " ")): \(result.complaint). "
                    + "'systemctl status \(name)' on that host shows more")
        }
    }
}
