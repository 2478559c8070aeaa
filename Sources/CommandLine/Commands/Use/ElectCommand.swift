import ArgumentParser
import GuardedCommands
import Messages

/// The subcommand `aviary elect NAME -- COMMAND`.
struct ElectCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "elect",
        abstract: "Keep one command running, on one of the hosts where you type this.",
        discussion: """
            If the command exits, or its host is lost, another host starts its own. If there is no \
            other, the same one starts it again, after a pause that grows to 30 seconds. Ctrl-C and \
            SIGTERM stop the command and then this program, with exit code 0. The command finds its \
            fencing token in AVIARY_FENCING_TOKEN.
            """)

    @Argument(help: "The name of the election, or a znode that other programs use for it.")
    var name: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Option(
        name: .long, parsing: .unconditional,
        help: "The library of other programs that take part in the election.")
    var names = ForeignNames.curator

    @OptionGroup var client: ClientOptions

    private static let folder = "/aviary/elections"

    func validate() throws {
        _ = try ClientOptions.path(name, in: ElectCommand.folder)
        guard !command.isEmpty else {
            throw ValidationError.missingCommand("\(run: .elect, name, "--", "./scheduler")")
        }
    }

    func run() async throws {
        var code: Int32 = 0
        try await Program.run {
            code = try await LeasedCommand(command, client, .own).elect(
                name, at: ClientOptions.path(name, in: ElectCommand.folder),
                names: names.ofElections)
        }
        if code != 0 { throw ExitCode(code) }
    }
}
