// What a person types to replace a server by one of the other product. The new server outlives the
// terminal, and something starts it after a reboot, or the person is told to see to that.

internal import Configuration
import Formats
import ServerHosts
import ServerProbes

/// The commands that replace one server, on the server's own host.
struct ServerReplacement: Equatable {
    /// What the person must know before typing.
    var notes: [String] = []
    /// The user who types the commands.
    var typist = "root"
    /// The commands in their order.
    ///
    /// Each one works alone, and has no comment: not every shell knows those.
    var lines: [String] = []

    /// Looks for the server on this machine; for others, the commands are those of a usual host.
    init(of place: ProbeAddress, by product: ServerProduct) {
        guard let server = LocalServer.find(atClientPort: place.port, of: place.host) else {
            self.init(at: place.port, by: product)
            return
        }
        let old = ReplacedServer(server, port: place.port)
        switch product {
        case .aviary: self.init(toAviary: old)
        case .apache: self.init(toApache: old)
        }
    }

    /// The whole text, of several lines.
    var text: String {
        let commands = lines.isEmpty ? [] : ["On its host, type as \(typist):"]
        return (notes + commands + lines.map { "  \($0)" }).joined(separator: "\n")
    }

    /// Starts Aviary in the place of a server of this machine.
    init(toAviary old: ReplacedServer) {
        typist = old.typist
        if let supervisor = old.server.supervisor {
            notes.append(
                "\(supervisor) has started it, and may do that again: prevent that first.")
        } else if old.server.unit == nil {
            notes.append("Make sure that nothing else starts the old server again.")
        }
        notes += old.doubts
        lines = old.remedies
        if old.isRootNeeded, let installation = old.program.installation {
            lines.append(installation)
        }
        let program = old.isRootNeeded ? old.program.path : old.program.own
        let words = [program, "server", old.server.configuration]
        guard old.hasSystemd, old.isRootNeeded else {
            notes.append(
                "Nothing starts the new server after a reboot: let a script run the last command at "
                    + "each boot, too.")
            lines += [old.end, old.detached(words)]
            return
        }
        guard let first = old.formerUnits.first else {
            let name = ServerReplacement.unit(at: old.port)
            lines += [
                old.unit(words).command(writing: name), old.end, "systemctl enable --now \(name)",
            ]
            return
        }
        // A disabled unit still starts with each unit that requires it, so the old unit runs Aviary.
        lines += old.formerUnits.dropFirst().map {
            ServerUnit.command(silencing: $0, old.server.configuration)
        }
        lines += [old.unit(words).command(changing: first), old.end, old.start]
        if !old.isEnabled { lines.append("systemctl enable \(ShellWord.quoted(first))") }
    }

    /// Starts Apache ZooKeeper again in the place of a server of this machine.
    init(toApache new: ReplacedServer) {
        guard !new.isTakenOver else {
            notes = [
                "An earlier takeover with --services has replaced it. Stop this command, and add "
                    + "--services to it."
            ]
            return
        }
        typist = new.typist
        lines = [new.end] + new.withdrawals
        if new.hasDropIns {
            lines += [ServerUnit.command(restoring: new.formerUnits), new.start]
            return
        }
        if let own = new.server.unit { lines.append("systemctl disable \(ShellWord.quoted(own))") }
        if let first = new.formerUnits.first {
            lines += new.formerUnits.dropFirst().map {
                "systemctl enable \(ShellWord.quoted($0))"
            }
            lines.append("systemctl enable --now \(ShellWord.quoted(first))")
            return
        }
        notes.append("The folder with zkServer.sh must be in the PATH.")
        if new.withdrawals.isEmpty {
            notes.append(
                "Nothing starts the server after a reboot: let a script run the last command at each "
                    + "boot, too.")
        }
        lines.append(
            new.command(["zkServer.sh", "start", new.server.configuration], new.variablesOfJava))
    }

    /// Makes the commands for a server that cannot be seen from here.
    init(at port: Int, by product: ServerProduct) {
        let name = "zookeeper.service"
        let stop = "systemctl stop \(DependentUnits.option) zookeeper"
        let start = "systemctl daemon-reload && systemctl start zookeeper"
        let bound = "Units with BindsTo=\(name) stop with the server: start them again."
        guard product == .aviary else {
            let own = ServerReplacement.unit(at: port)
            notes = [
                bound,
                "If the server runs as \(own), type this instead: systemctl disable --now \(own) && "
                    + "systemctl enable --now zookeeper",
                "If another service runs the server there, change the name. If Aviary's Debian "
                    + "package has replaced zookeeperd, type this instead: apt install zookeeperd",
            ]
            // Without the drop-in, the server goes on.
            lines = ["\(ServerUnit.command(restoring: [name])) && \(stop) && \(start)"]
            return
        }
        notes = [
            "Install aviary there first. Write into the first line which user runs the old server, and "
                + "the zoo.cfg and the -D options of its Java command. Make sure that nothing but "
                + "\(name) starts the old server. Without that unit, Reference/TAKEOVER.md says what to type.",
            bound,
        ]
        let unit = ServerUnit(
            service: ["\"User=$user\"", "\"ExecStart=$(command -v aviary) server $file\""],
            variables: ["\"\(ServerEnvironment.keptName)='$flags'\""])
        lines = [
            "user=zookeeper file=/etc/zookeeper/conf/zoo.cfg flags=''",
            "aviary --version && \(unit.command(changing: name))",
            // The old server stays if the program or the name is not the right one. The brackets keep the
            // pattern from finding a shell with this line.
            "aviary --version && \(stop) && "
                + "while pgrep -f \"[Q]uorumPeerMain $file\"; do sleep 1; done && \(start)",
        ]
    }

    /// The name of the unit that a person makes for the server at a client port.
    static func unit(at port: Int) -> String { "aviary-\(port).service" }
}

/// A systemd unit, or a drop-in for one, that a person writes with one command.
struct ServerUnit {
    /// The lines about this server, each as a word of a shell.
    var service: [String] = []
    /// The lines of its `EnvironmentFile=`, in the same form; every user can ask systemd for `Environment=`.
    var variables: [String] = []

    private static let restarts = ["Restart=on-failure", "RestartSec=2", "LimitNICE=-4"]

    private static func quoted(_ lines: [String]) -> [String] { lines.map { ShellWord.quoted($0) } }

    /// Returns the command that writes the file of a new unit.
    func command(writing name: String) -> String {
        let head = ["[Unit]", "After=network-online.target", "Wants=network-online.target"]
        let tail = ServerUnit.restarts + ["[Install]", "WantedBy=multi-user.target"]
        let (first, own) = keepingVariables(in: "/etc/systemd/system/\(name).env")
        let words = ServerUnit.quoted(head + ["[Service]"]) + own + ServerUnit.quoted(tail)
        return first + ServerUnit.command(printing: words, to: "/etc/systemd/system/\(name)")
    }

    /// Returns the command that writes the variables into a private file, and the lines of the service.
    private func keepingVariables(in file: String) -> (command: String, service: [String]) {
        guard !variables.isEmpty else { return ("", service) }
        return (
            "(umask 077 && \(ServerUnit.command(printing: variables, to: file))) && ",
            service + ServerUnit.quoted(["EnvironmentFile=" + SystemdText.unquoted(file)])
        )
    }

    /// Returns the command that lets the unit of the old server run Aviary.
    func command(changing name: String) -> String {
        let head = ServerUnit.quoted(["[Service]"] + UnitTakeover.resets)
        let (first, own) = keepingVariables(in: UnitTakeover(unit: name).optionsFile)
        return ServerUnit.command(
            head + own + ServerUnit.quoted(ServerUnit.restarts), into: name, after: first)
    }

    /// Returns the command that lets another unit start no server with this zoo.cfg.
    static func command(silencing name: String, _ configuration: String) -> String {
        let lines = ["# \(SystemdText.quoted(configuration))", "[Unit]", "ConditionPathExists=!/"]
        return command(quoted(lines), into: name)
    }

    /// Returns the command that removes the drop-ins of these units.
    static func command(restoring names: [String]) -> String {
        let options = quoted(names.map { UnitTakeover(unit: $0).optionsFile })
        return "rm \(quoted(names.map(dropIn)).joined(separator: " ")) && "
            + "rm -f \(options.joined(separator: " "))"
    }

    private static func dropIn(of name: String) -> String {
        "/etc/systemd/system/\(name).d/\(UnitTakeover.names[0])"
    }

    private static func command(_ words: [String], into name: String, after first: String = "")
        -> String
    {
        "mkdir -p \(ShellWord.quoted("/etc/systemd/system/\(name).d")) && \(first)"
            + command(printing: words, to: dropIn(of: name))
    }

    private static func command(printing words: [String], to file: String) -> String {
        "printf '%s\\n' \(words.joined(separator: " ")) >\(ShellWord.quoted(file))"
    }

    /// Returns the units that a unit of an earlier release has replaced.
    static func formers(in text: String) -> [String] {
        let sign = "Conflicts="
        return text.split(separator: "\n").filter { $0.hasPrefix(sign) }
            .flatMap { $0.dropFirst(sign.count).split(separator: " ").map(String.init) }
    }
}
