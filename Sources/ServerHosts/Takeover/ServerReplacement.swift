// What a person types to replace a server by one of the other product. The new server outlives the
// terminal, and something starts it after a reboot, or the person is told to see to that.

package import ServerProbes
internal import Specs
internal import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The commands that replace one server, on the server's own host.
package struct ServerReplacement: Equatable {
    /// What the person must know before typing.
    package internal(set) var notes: [String] = []
    /// The user who types the commands.
    var typist = "root"
    /// The commands in their order.
    ///
    /// Each one works alone, and has no comment: not every shell knows those.
    package internal(set) var lines: [String] = []

    /// Looks for the server on this machine; for others, the commands are those of a usual host.
    package init(of place: ServerPlace, by product: ServerProduct) {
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
    package var text: String {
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
        let name = ServerReplacement.unit(at: old.port)
        lines += [
            old.unit(words).command(writing: name), old.end, "systemctl enable --now \(name)",
        ]
    }

    /// Starts Apache ZooKeeper again in the place of a server of this machine.
    init(toApache new: ReplacedServer) {
        guard !new.isTakenOver else {
            notes = [
                "An earlier takeover with --services has replaced it. End this command, and add "
                    + "--services to it."
            ]
            return
        }
        typist = new.typist
        lines = [new.end] + new.withdrawals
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
        lines.append(new.command(["zkServer.sh", "start", new.server.configuration]))
    }

    /// Makes the commands for a server that cannot be seen from here.
    init(at port: Int, by product: ServerProduct) {
        let name = ServerReplacement.unit(at: port)
        guard product == .aviary else {
            notes = [
                "If other services run these servers there, change the names. If Aviary's Debian "
                    + "package has replaced zookeeperd, type this instead: apt install zookeeperd"
            ]
            lines = ["systemctl disable --now \(name) && systemctl enable --now zookeeper"]
            return
        }
        notes = [
            "Install aviary there first. Write into the first line which user runs the old server, and "
                + "the zoo.cfg and the -D options of its Java command. Make sure that nothing else "
                + "starts the old server again. Without systemd, FROM-ZOOKEEPER.md says what to type."
        ]
        var unit = ServerUnit()
        unit.formers = ["zookeeper.service"]
        unit.service = [
            "\"User=$user\"", "\"Environment='SERVER_JVMFLAGS=$flags'\"",
            "\"ExecStart=$(command -v aviary) server $file\"",
        ]
        lines = [
            "user=zookeeper file=/etc/zookeeper/conf/zoo.cfg flags=''", unit.command(writing: name),
            // The old server stays if the program or the name is not the right one. The brackets keep the
            // pattern from finding a shell with this line.
            "aviary --version && systemctl disable --now zookeeper && "
                + "while pgrep -f \"[Q]uorumPeerMain $file\"; do sleep 1; done && "
                + "systemctl enable --now \(name)",
        ]
    }

    /// The name of the unit that a person makes for the server at a client port.
    static func unit(at port: Int) -> String { "aviary-\(port).service" }
}

/// A systemd unit that a person writes with one command.
struct ServerUnit {
    /// The units that have started the old server, the one that ran it first.
    ///
    /// Only one of them and this one can run at a time, because Apache's server takes no lock on its data.
    var formers: [String] = []
    /// The lines about this server, each as a word of a shell.
    var service: [String] = []

    private static let sign = "Conflicts="

    /// Returns the command that writes the file of the unit.
    func command(writing name: String) -> String {
        let others = formers.joined(separator: " ")
        let order = formers.isEmpty ? "" : " \(others)"
        var head = ["[Unit]", "After=network-online.target\(order)", "Wants=network-online.target"]
        if !formers.isEmpty { head.append(ServerUnit.sign + others) }
        let tail = [
            "Restart=on-failure", "RestartSec=2", "LimitNICE=-4", "[Install]",
            "WantedBy=multi-user.target",
        ]
        func quoted(_ lines: [String]) -> [String] { lines.map { ShellWord.quoted($0) } }
        let words = quoted(head + ["[Service]"]) + service + quoted(tail)
        return "printf '%s\\n' \(words.joined(separator: " ")) >/etc/systemd/system/\(name)"
    }

    /// Returns the units that a unit with this text has replaced.
    static func formers(in text: String) -> [String] {
        text.split(separator: "\n").filter { $0.hasPrefix(sign) }
            .flatMap { $0.dropFirst(sign.count).split(separator: " ").map(String.init) }
    }
}
