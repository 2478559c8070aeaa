// Replaces the program of a systemd unit by a drop-in. The unit keeps its name, its user, its limits
// and its place in the boot order, and without the drop-in it starts the old program again.

internal import Configuration
import Messages
import ServerHosts
internal import Storage
import SystemCalls

/// A systemd unit that runs a server of Apache ZooKeeper, or Aviary in its place.
struct UnitTakeover {
    let unit: String
    var host = HostSystem()

    private var folder: String { "\(host.root)/etc/systemd/system/\(unit).d" }
    private var fileSystem: POSIXFileSystem { POSIXFileSystem() }

    /// The names of the drop-in: today's, and the one of earlier releases.
    ///
    /// The last drop-in wins. The tilde comes after all letters, and so after the file of `systemctl edit`.
    static let names = ["~aviary-takeover.conf", "aviary-takeover.conf"]

    private var files: [String] { UnitTakeover.names.map { "\(folder)/\($0)" } }

    /// The file with the options of the server.
    ///
    /// Every user sees what `Environment=` sets, and each `EnvironmentFile=` of the unit overrides that.
    var optionsFile: String { "\(folder)/aviary-takeover.env" }

    /// The units that need this one.
    var dependants: DependentUnits { DependentUnits(unit: unit, host: host) }

    /// Whether this unit runs Aviary because of a takeover.
    var isReplaced: Bool { files.contains { (try? fileSystem.exists($0)) ?? false } }

    /// The text that makes this unit run Aviary; nil without a takeover.
    var dropIn: String? { files.lazy.compactMap { text(of: $0) }.first }

    /// Whether the drop-in lets the unit start Aviary, and not nothing.
    var startsAviary: Bool { dropIn?.contains("\nExecStart=") ?? false }

    private func text(of file: String) -> String? {
        ((try? AtomicFile.read(file, in: fileSystem)) ?? nil).map { FileText.decode($0) }
    }

    private func write(_ text: String) throws {
        try fileSystem.makeDirectory(folder)
        try AtomicFile.write(Array(text.utf8), to: files[0], in: fileSystem)
        for file in files.dropFirst() where try fileSystem.exists(file) {
            try fileSystem.remove(file)
        }
    }

    /// Removes the drop-in, and its folder if that is empty then.
    private func remove() throws {
        for file in files + [optionsFile] where try fileSystem.exists(file) {
            try fileSystem.remove(file)
        }
        try? Files.removeDirectory(folder)
    }

    /// Whether systemd has given up on the server, or is about to start it again.
    var hasFailed: Bool {
        let shown = host.run(["systemctl", "show", "--property=ActiveState,SubState", unit], 60)
        return shown.output.contains("ActiveState=failed")
            || shown.output.contains("SubState=auto-restart")
    }

    /// The beginning of each drop-in that aviary has written itself, and not a person.
    static let sign = "# Written by the takeover"

    /// The lines that remove what belongs to the old program.
    static let resets = [
        "Type=simple", "PIDFile=", "RemainAfterExit=no", "GuessMainPID=yes",
        "KillMode=control-group", "ExecStart=", "ExecStartPost=", "ExecReload=", "ExecStop=",
        "ExecStopPost=", "SuccessExitStatus=",
    ]

    /// Returns the text of the drop-in, with `settings` at its end.
    static func text(_ words: [String], settings: [String] = []) -> String {
        let command = SystemdText.command(words)
        let own = [
            "ExecStart=\(command)", "ExecReload=/bin/sh -c 'kill -USR1 $MAINPID'",
            "Restart=on-failure", "RestartSec=2", "LimitNICE=-4",
        ]
        return """
            \(sign) of aviary. This unit runs Aviary instead of Apache ZooKeeper. To go
            # back, use the option --back of the takeover. Or stop the unit, remove this file, and type
            # 'systemctl daemon-reload'.
            [Service]
            \((resets + own + settings).joined(separator: "\n"))

            """
    }

    /// Saves the options of a server, and returns the drop-in that starts a program like that server.
    func text(_ words: [String], like server: ProcessImage) throws -> String {
        let shown = host.run(["systemctl", "show", "--property=User", "--value", unit], 60).output
        // An earlier takeover may have chosen the user that systemd shows now.
        let hasOwnUser =
            shown.contains { !$0.isWhitespace } && !(dropIn?.contains("\nUser=") ?? false)
        let owner = hasOwnUser ? nil : server.ownerNames
        let variables = server.serverVariables.map(SystemdText.fileLine)
        try PrivateFile.write(variables.joined(), to: optionsFile)
        // The script of the old server can have changed the folder.
        let places = [
            "WorkingDirectory=-\(server.directory)", "EnvironmentFile=\(optionsFile)",
        ]
        return UnitTakeover.text(
            words,
            settings: (owner.map { ["User=\($0.name)", "Group=\($0.group)"] } ?? [])
                + places.map(SystemdText.unquoted))
    }

    /// Lets a unit start nothing, because something else starts Aviary with this zoo.cfg.
    func silence(_ configuration: String) throws {
        try prepare(
            """
            # Written by the takeover of aviary, which goes back with the option --back. This unit starts
            # nothing, so that only one server runs with this file:
            # \(SystemdText.quoted(configuration))
            [Unit]
            ConditionPathExists=!/

            """)
    }

    private var placeholderFile: String { "\(folder)/~~aviary-adopted.conf" }

    /// Ends the server, and leaves a unit that starts nothing.
    ///
    /// The unit stays active, because the units of applications can require it.
    func standIn(for successor: String, ending server: Int32?) throws {
        let own = [
            "Type=oneshot", "RemainAfterExit=yes", "Restart=no", "ExecStartPre=",
            "ExecStart=/bin/true",
        ]
        let text = """
            # Written by the adoption of aviary. Its option --back removes this file.
            [Unit]
            Description=Placeholder: \(successor) runs this server
            After=\(successor)
            [Service]
            \((UnitTakeover.resets + own).joined(separator: "\n"))

            """
        try fileSystem.makeDirectory(folder)
        try AtomicFile.write(Array(text.utf8), to: placeholderFile, in: fileSystem)
        try stop(server)
        try restart()
    }

    /// Undoes `standIn`; a server that runs stays as it is.
    func resume(isRunning: Bool) throws {
        if try fileSystem.exists(placeholderFile) { try fileSystem.remove(placeholderFile) }
        guard !isRunning else { return try tell(["daemon-reload"]) }
        try stop(nil)
        try restart()
    }

    /// Lets a unit that does not run the server start Aviary from now on.
    func prepare(_ text: String) throws {
        guard self.text(of: files[0]) != text else { return }
        try write(text)
        try tell(["daemon-reload"])
    }

    /// Undoes `prepare` and `silence`.
    func withdraw() throws {
        try remove()
        try tell(["daemon-reload"])
    }

    /// Ends the server of the unit, and starts the unit anew with this drop-in.
    ///
    /// `server` is its process; nil if it has ended. After an error, the unit has the drop-in `former`
    /// again, or none.
    func start(_ text: String, after former: String?, ending server: Int32? = nil) throws {
        do {
            // systemd reads the file only after the old server has ended, so that the unit's own
            // commands end it.
            try write(text)
            try stop(server)
            try restart()
        } catch {
            if let former { try write(former) } else { try remove() }
            throw error
        }
    }

    /// Ends Aviary, and starts what the unit runs without the takeover.
    ///
    /// `server` is the process of Aviary; nil if it has ended. Without `isStarting`, the unit stays stopped.
    func restore(ending server: Int32? = nil, isStarting: Bool = true) throws {
        try stop(server)
        try remove()
        if isStarting { try restart() } else { try tell(["daemon-reload"]) }
    }

    /// Stops the unit, and returns when its server has ended.
    ///
    /// For a unit that systemd has made from a script in /etc/init.d, only that script ends the server. It
    /// can return before the end, and without its file with the process id it does nothing.
    private func stop(_ server: Int32?) throws(LauncherError) {
        let process = server.map { EndingProcess($0) }
        try tell(["stop", DependentUnits.option, unit])
        try process?.end()
    }

    /// Starts the unit as its files say now.
    func restart() throws(LauncherError) {
        try tell(["daemon-reload"])
        _ = host.run(["systemctl", "reset-failed", unit], 60)
        // The caller waits until the server answers.
        try tell(["start", "--no-block", unit])
    }

    private func tell(_ words: [String]) throws(LauncherError) {
        let result = host.run(["systemctl"] + words, 120)
        guard result.code != 0 else { return }
        throw LauncherError(
            "systemctl \(words.joined(separator: " ")): \(result.complaint). 'systemctl status "
                + "\(unit)' on that host shows more")
    }
}
