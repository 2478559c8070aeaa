package import Ensembles
import Formats
import Messages
import ServerHosts
import Storage
import SystemCalls

/// The systemd unit that starts the supervisor at boot; the supervisor then starts the servers.
package struct SupervisorService {
    private let folder: EnsembleFolder
    private let binary: String

    package init(_ folder: EnsembleFolder, binary: String) {
        (self.folder, self.binary) = (folder, binary)
    }

    package var name: String { "aviary-supervisor-\(folder.name).service" }
    /// The optional file with variables for the supervisor and the backup's command.
    package var environmentFile: String { "/etc/default/aviary-supervisor-\(folder.name)" }
    private var file: String { "/etc/systemd/system/" + name }
    private var mark: String { "# The supervisor of \(JSONValue.string(folder.path).text)" }

    /// Whether this ensemble has its unit.
    package var isInstalled: Bool { LauncherFile.firstLine(file) == mark }

    private var text: String {
        let command = SystemdText.command([binary, "supervise"] + folder.options)
        return """
            \(mark)
            [Unit]
            Description=Supervisor of the ZooKeeper ensemble \(folder.name)
            After=network-online.target time-sync.target docker.service
            Wants=network-online.target
            RequiresMountsFor=\(SystemdText.quoted(folder.path))

            [Service]
            User=\(FileStatus(folder.path)?.owner ?? 0)
            EnvironmentFile=-\(SystemdText.unquoted(environmentFile))
            ExecStart=\(command)
            Restart=always
            RestartSec=2
            # The ensemble was removed.
            RestartPreventExitStatus=69
            # The servers and the backup outlive the supervisor.
            KillMode=process
            OOMPolicy=continue
            LimitNOFILE=65536

            [Install]
            WantedBy=multi-user.target

            """
    }

    /// Writes and starts the unit, which takes the place of a supervisor in the background.
    package func install() throws {
        try requireRights(for: "--install")
        guard isInstalled || FileStatus(file) == nil else {
            throw LauncherError(
                "\(file) exists, and is not for the ensemble in \(folder.path). Remove it first")
        }
        try AtomicFile.write(Array(text.utf8), to: file, in: POSIXFileSystem())
        try systemctl(["daemon-reload"], ["enable", name], ["restart", name])
        SupervisorProcess.stop(folder)
        let shown = Command.run(["systemctl", "show", "--property", "MainPID", name]).output
        let pid = Int32(shown.filter(\.isNumber)) ?? 0
        guard SupervisorProcess.awaited(folder, process: pid, where: { !$0.isBackground }) != nil
        else {
            throw LauncherError(
                "\(name) has not started, and no supervisor runs. To see why: journalctl --unit \(name)"
            )
        }
    }

    package func uninstall() throws {
        guard isInstalled else { return }
        try requireRights(for: "--uninstall")
        try systemctl(["disable", "--now", name])
        try POSIXFileSystem().remove(file)
        try systemctl(["daemon-reload"])
    }

    private func requireRights(for option: String) throws {
        let options = folder.options.map(ShellWord.quoted)
        guard MachineTools.here.hasSystemd else {
            throw LauncherError(
                "systemd does not run here. Let your service manager run: \(Remedy(.supervise, options))"
                    as Message)
        }
        guard OwnProcess.user == 0 else {
            // The search path of sudo has no virtual environment, and no folder of a build.
            let isFound = ["/usr/bin/aviary", "/usr/local/bin/aviary"].contains(binary)
            let words =
                [isFound ? "aviary" : ShellWord.quoted(binary), "supervise", option] + options
            throw LauncherError(
                "only root may change services. Type: sudo \(words.joined(separator: " "))")
        }
    }

    private func systemctl(_ commands: [String]...) throws {
        for words in commands {
            let result = Command.run(["systemctl"] + words)
            guard result.code == 0 else {
                throw LauncherError(
                    "systemctl \(words.joined(separator: " ")): \(result.complaint)")
            }
        }
    }
}
