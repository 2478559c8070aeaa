// Systemd units that do not run a server, but would start it again, now or at the next boot. After a
// takeover, they start nothing. If the server has no unit of its own, one of them starts Aviary.

import Formats
import ServerHosts
internal import Storage

/// The other systemd units of this host that start the same server.
struct OldUnits {
    private let host: HostSystem
    /// Those that certainly do.
    private(set) var certain: [String] = []
    /// The one of them that starts Aviary after a takeover; nil if the server's own unit does it, or if
    /// none starts at boot.
    private(set) var successor: String?
    /// Those that can start some server of Apache ZooKeeper.
    private var unclear: [(name: String, state: UnitState)] = []

    /// Those that mention ZooKeeper, and whose commands aviary cannot judge.
    private(set) var mentions: [(name: String, remedy: String)] = []

    /// Finds them; `unit` is the one that runs the server.
    init(_ command: StartCommand, except unit: String?, on host: HostSystem) {
        self.host = host
        guard host.hasSystemd else { return }
        let files = UnitFiles(below: host.root)
        // The script of the last one is a file with jobs, of which only some start the server.
        for name in files.services where name != unit && name != "rc-local.service" {
            guard let text = files.text(of: name) else { continue }
            let verdict = OldUnits.verdict(on: text, command, script: OldStarts.script)
            guard verdict != .other || OldUnits.isMention(name, text) else { continue }
            let state = host.state(of: name)
            // An alias is another name of a unit, and its drop-ins count for that unit too.
            guard (state.id ?? name) == name else { continue }
            if verdict == .starts {
                certain.append(name)
            } else if OldUnits.isSuspect(state), verdict == .unclear {
                unclear.append((name, state))
            } else if OldUnits.isSuspect(state) {
                mentions.append(("the systemd unit \(name)", OldUnits.remedy(name, state)))
            }
        }
        guard !certain.isEmpty else { return }
        // An operator can have started a unit that does not start at boot, while another one does.
        let own = unit.map { host.state(of: $0) }
        if let own, own.isEnabled || !own.triggers.isEmpty { return }
        // A timer could start Aviary before the old server has ended.
        successor = certain.first {
            let state = host.state(of: $0)
            return state.isEnabled && state.triggers.isEmpty
        }
    }

    /// Whether the name or the command of a unit mentions ZooKeeper, but no program that aviary knows.
    ///
    /// Other lines do not count: the units of applications name the server's unit in `After=`.
    static func isMention(_ name: String, _ text: String) -> Bool {
        let starts = text.split(separator: "\n").filter { $0.hasPrefix("ExecStart=") }
        return StartCommand.onlyMentions(name + starts.joined())
    }

    /// Judges the text of a unit with its drop-ins.
    static func verdict(
        on text: String, _ command: StartCommand, script: (String) -> String?
    ) -> StartCommand.Verdict {
        let lines = text.split(separator: "\n")
        func values(_ name: String) -> [Substring] {
            let all = lines.filter { $0.hasPrefix(name) }.map { $0.dropFirst(name.count) }
            // An empty value, as drop-ins have it, removes those before it.
            return all.split(omittingEmptySubsequences: false) { $0.allSatisfy(\.isWhitespace) }
                .last.map(Array.init) ?? []
        }
        let variables = values("Environment=").filter { $0.contains("ZOOCFGDIR=") }
        let folder = values("WorkingDirectory=").last.map { String($0.drop { $0 == "-" }) } ?? "/"
        let starts = values("ExecStart=").map { $0.drop { "-@:+!".contains($0) } }
        for start in starts {
            let found = command.verdict(
                on: "\(variables.joined(separator: " ")) \(start)", in: folder)
            if found == .starts { return found }
            let program = String(start.prefix { !$0.isWhitespace })
            if !StartCommand.names(program), let text = script(program), command.canStart(text) {
                // Other scripts can have more to do.
                let isOwn = HostSystem.isInitScript(program) && command.isStarted(by: text)
                return isOwn ? .starts : .unclear
            }
            if found == .unclear { return found }
        }
        return .other
    }

    /// Whether a unit that can start some server may start this one again.
    static func isSuspect(_ state: UnitState) -> Bool {
        // It runs a server of its own.
        if let process = state.process, LocalServer.product(of: process) != nil { return false }
        // One that runs can have a loop.
        return state.process != nil || state.isEnabled || !state.triggers.isEmpty
    }

    var notes: [String] {
        guard host.isRoot else { return [] }
        return certain.map {
            let what = $0 == successor ? "Aviary" : "nothing"
            return "until the way back, the systemd unit \($0) starts \(what)"
        }
    }

    var problems: [String] {
        let forbidden = host.isRoot ? [] : certain.map { (name: $0, state: host.state(of: $0)) }
        return forbidden.filter { OldUnits.isSuspect($0.state) }.map {
            "the systemd unit \($0.name) starts the old server again, and only root can change it. As "
                + "root, type on that host: \(OldUnits.remedy($0.name, $0.state))"
        }
            + unclear.map {
                "the systemd unit \($0.name) may start the old server again.\n"
                    + OldStarts.question("type on that host: \(OldUnits.remedy($0.name, $0.state))")
            }
    }

    /// Whether one of the units that are named anyway runs a script.
    func names(_ script: RunningScript) -> Bool { unclear.contains { $0.name == script.group } }

    /// The units of which a person must know whether they start the server, with the command for them.
    var doubts: [String] {
        unclear.map {
            "If the systemd unit \($0.name) can start the old server, type first: "
                + OldUnits.remedy($0.name, $0.state)
        }
    }

    /// The command that ends a unit, and disables it with its timers.
    private static func remedy(_ unit: String, _ state: UnitState) -> String {
        let names = (state.triggers + [unit]).map { ShellWord.quoted($0) }
        return "systemctl disable --now \(names.joined(separator: " "))"
    }

    /// Lets all but the successor start nothing.
    func silence(_ configuration: String) throws {
        guard host.isRoot else { return }
        for unit in certain where unit != successor {
            try UnitTakeover(unit: unit, host: host).silence(configuration)
        }
    }

    /// Lets the successor start Aviary; `dropIn` returns the text for that.
    func succeed(_ dropIn: (UnitTakeover) throws -> String) throws {
        guard host.isRoot, let successor else { return }
        let unit = UnitTakeover(unit: successor, host: host)
        try unit.prepare(try dropIn(unit))
    }

    /// Returns the units that have started the server with this zoo.cfg before a takeover.
    static func replaced(
        _ configuration: String, except unit: String?, on host: HostSystem
    ) -> [UnitTakeover] {
        guard host.hasSystemd, host.isRoot else { return [] }
        let ends = [SystemdText.quoted, SystemdText.argument].map { " \($0(configuration))\n" }
        let folder = host.root + "/etc/systemd/system"
        return ((try? POSIXFileSystem().list(folder)) ?? []).sorted()
            .filter { $0.hasSuffix(".service.d") }
            .map { UnitTakeover(unit: String($0.dropLast(2)), host: host) }
            .filter { $0.unit != unit && ends.contains(where: ($0.dropIn ?? "").contains) }
    }
}
