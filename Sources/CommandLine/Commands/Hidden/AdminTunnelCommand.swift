import ArgumentParser
import Messages
import ServerDriver
import ServerProbes

/// The hidden subcommand `aviary admin-passage`: the end of an `AdminLine` on the machine of a server.
struct AdminTunnelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admin-passage",
        abstract: "Connect input and output to the admin port of a server of this machine.",
        shouldDisplay: false)

    @Argument(help: "The zoo.cfg of the server; empty to add no TLS.")
    var file: String

    @Argument(help: "The address of its admin port.")
    var host: String

    @Argument(help: "Its admin port.")
    var port: Int

    func run() throws {
        try Program.run {
            let place = ProbeAddress(host: host, port: port)
            if let problem = AdminTunnel.run(to: place, configurationPath: file) {
                throw LauncherError(.unreachable, problem)
            }
        }
    }
}
