// What a person must know about a server of this machine to start another one in its place.

internal import Configuration
import Formats
import ServerHosts
internal import Storage
import SystemCalls

/// A running server that a person replaces by hand.
struct ReplacedServer {
    var server: LocalServer
    var port: Int
    var image: ProcessImage
    /// Whether systemd runs this machine.
    var hasSystemd = false
    /// Whether only root can replace the server.
    var isRootNeeded = true
    var program: InstalledProgram.Choice
    /// The commands that keep jobs and scripts from starting the old server.
    var remedies: [String] = []
    /// What may start it too, with the command for a person who knows that it does.
    var doubts: [String] = []
    /// The commands that undo `remedies`.
    var withdrawals: [String] = []
    /// The units that have started Apache's server before, the most important one first.
    var formerUnits: [String] = []
    /// Whether an earlier takeover has replaced it with `--services`.
    var isTakenOver = false
    /// Whether `formerUnits` have drop-ins that a person has written, so that the first one runs Aviary.
    var hasDropIns = false
    /// Whether the first of `formerUnits` starts at each boot.
    var isEnabled = true
    /// The running units that depend on the first of `formerUnits`.
    var dependants: [String] = []

    init(
        _ server: LocalServer, port: Int, image: ProcessImage, program: InstalledProgram.Choice
    ) {
        self.server = server
        self.port = port
        self.image = image
        self.program = program
    }

    /// Examines the machine.
    init(_ server: LocalServer, port: Int) {
        self.init(
            server, port: port, image: ProcessImage(visibleOf: server.pid),
            program: InstalledProgram.choice())
        hasSystemd = HostSystem().hasSystemd
        var starts = OldStarts(
            configuration: server.configuration, port: port, unit: server.unit)
        if LocalServer.product(of: server.pid) == .aviary {
            let dropIn = server.unit.flatMap { UnitTakeover(unit: $0).dropIn }
            isTakenOver =
                server.unit == nil
                ? TakeoverRecord(port: port)?.image != nil
                : dropIn?.hasPrefix(UnitTakeover.sign) ?? false
            if let unit = server.unit, dropIn != nil {
                hasDropIns = true
                formerUnits =
                    [unit] + starts.certainUnits.filter { UnitTakeover(unit: $0).isReplaced }
            } else {
                let file = server.unit.flatMap { KernelFile.text("/etc/systemd/system/\($0)") }
                let known = ServerUnit.formers(in: file ?? "")
                formerUnits = known.isEmpty ? Array(starts.certainUnits.prefix(1)) : known
            }
        } else {
            formerUnits = (server.unit.map { [$0] } ?? []) + starts.enabledUnits
        }
        if let first = formerUnits.first {
            isEnabled = HostSystem().state(of: first).isEnabled
            dependants = DependentUnits(unit: first).running
        }
        let isEndedAtLogout = (try? SystemdService.requireLastingProcesses()) == nil
        isRootNeeded =
            OwnProcess.user == 0 || OwnProcess.user != image.user || server.unit != nil
            || !formerUnits.isEmpty
            || isEndedAtLogout
        starts.isTypedByRoot = isRootNeeded
        (remedies, doubts, withdrawals) = (starts.remedies, starts.doubts, starts.withdrawals)
        if let reason = image.unknownOptions {
            doubts.append("The commands lack some options of the server: \(reason).")
        }
    }

    /// The user who types the commands.
    var typist: String { isRootNeeded ? "root" : image.ownerNames?.name ?? "the same user" }

    /// The command that ends the server, and returns when it has ended.
    var end: String {
        let isRunning = "[ -e /proc/\(server.pid)/exe ]"
        guard let unit = server.unit else {
            return "kill \(server.pid) && while \(isRunning); do sleep 0.1; done"
        }
        // The script of a service from /etc/init.d can return before the server has ended.
        return "systemctl stop \(DependentUnits.option) \(ShellWord.quoted(unit)); "
            + "while \(isRunning); do kill \(server.pid); sleep 1; done"
    }

    /// The command that starts the first of `formerUnits` anew, and the units that have stopped with it.
    var start: String {
        let names = (formerUnits.prefix(1) + dependants).map { ShellWord.quoted($0) }
        // A unit that did not run the server can count as active.
        let stop =
            server.unit == nil ? "systemctl stop \(DependentUnits.option) \(names[0]); " : ""
        return "\(stop)systemctl daemon-reload && systemctl start \(names.joined(separator: " "))"
    }

    /// Its properties, as variables for Apache's script.
    ///
    /// That script cuts `SERVER_JVMFLAGS` at all white space.
    var variablesOfJava: [String] {
        let options = image.serverOptions
        let plain = options.filter { !$0.contains(where: \.isWhitespace) }
        let spaced = JavaWords.variable(of: options.filter { !plain.contains($0) })
        return (plain.isEmpty ? [] : ["SERVER_JVMFLAGS=" + plain.joined(separator: " ")])
            + (spaced.isEmpty ? [] : ["JAVA_TOOL_OPTIONS=" + spaced])
    }

    /// Its properties, as a variable for Aviary.
    private var variables: [String] { image.keptVariable.map { [$0] } ?? [] }

    /// Returns the command that starts a program as the user of the server, and in its folder.
    func command(_ words: [String], with prefix: [String] = [], _ variables: [String]) -> String {
        var all = prefix
        if !variables.isEmpty { all += ["env"] + variables }
        if isRootNeeded, image.user != 0 { all += image.setpriv }
        let text = (all + words).map { ShellWord.quoted($0) }.joined(separator: " ")
        return image.directory == "/"
            ? text : "cd \(ShellWord.quoted(image.directory)) && \(text)"
    }

    /// Returns the command that starts a program in a session of its own, which no terminal ends.
    func detached(_ words: [String]) -> String {
        let home = image.environment.first { $0.hasPrefix("HOME=/") }?.dropFirst(5) ?? "/tmp"
        let folder = isRootNeeded ? "/var/log" : home
        let log = image.output ?? "\(folder)/aviary-\(port).log"
        return command(words, with: ["setsid"], variables)
            + " </dev/null >>\(ShellWord.quoted(log)) 2>&1 &"
    }

    /// Returns the unit that runs a program like the server.
    func unit(_ words: [String]) -> ServerUnit {
        var lines: [String] = []
        if image.user != 0 {
            let owner = image.ownerNames ?? (String(image.user), String(image.group))
            lines += ["User=\(owner.name)", "Group=\(owner.group)"]
        }
        if image.directory != "/" {
            lines.append("WorkingDirectory=-\(SystemdText.unquoted(image.directory))")
        }
        let command = words.enumerated().map { place, word in
            ShellWord.quoted(word) == word
                ? word : (place == 0 ? SystemdText.quoted : SystemdText.argument)(word)
        }
        lines.append("ExecStart=\(command.joined(separator: " "))")
        lines.append("LimitNOFILE=\(max(image.openFilesMax ?? 0, 65536))")
        return ServerUnit(
            service: lines.map { ShellWord.quoted($0) },
            variables: variables.map {
                ShellWord.quoted(String(SystemdText.fileLine($0).dropLast()))
            })
    }
}
