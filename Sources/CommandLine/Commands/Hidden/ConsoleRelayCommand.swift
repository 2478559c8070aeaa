import ArgumentParser
import ConsoleAccess

/// The hidden subcommand `aviary console-relay`, which `aviary console` starts in the background.
struct ConsoleRelayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "console-relay",
        abstract: "Lead a port of this machine to the console of a server.", shouldDisplay: false)

    @Argument(help: "The id of the server.")
    var server: Int

    @Argument(help: "The port of its console, where the server runs.")
    var port: Int

    @Flag(name: .long, help: "Open no port: browsers reach the console directly.")
    var onlyFindings = false

    @OptionGroup var ensemble: EnsembleOptions

    func run() throws {
        try Program.run {
            lazy var interruption = Interruption()
            try ConsoleRelay.run(
                to: port, of: server, try ensemble.find(), isOnlyForFindings: onlyFindings,
                announce: Program.showAndGoOn,
                waitForStop: { interruption.wait(milliseconds: 1000) })
        }
    }
}
