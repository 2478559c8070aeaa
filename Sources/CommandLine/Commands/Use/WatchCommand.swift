import ArgumentParser
import AviaryRecords
import Messages
import TreeFiles

/// The subcommand `aviary watch PATH [--tree] -- COMMAND`.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Run a command each time a znode changes, with the data on its standard input.",
        discussion: """
            The command finds the znode in AVIARY_PATH, what has happened (created, changed or \
            deleted) in AVIARY_EVENT, and the servers in ZOOKEEPER_CONNECT. Commands run one after the \
            other. If a znode changes several times while one runs, the next one gets the newest data. \
            A deletion runs the command too, with empty input. Ctrl-C stops the watch.
            """)

    @Argument(help: "The znode, such as /app/config. It need not exist yet.")
    var path: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Flag(name: .long, help: "Also watch all znodes below it.")
    var tree = false

    @Flag(name: .long, help: "Also run the command at the start, for each znode that exists.")
    var now = false

    @Flag(name: .long, help: "Exit after the first run, with the exit code of the command.")
    var once = false

    @OptionGroup var client: ClientOptions

    func validate() throws {
        _ = try ClientOptions.path(path)
        guard !command.isEmpty else {
            throw ValidationError.missingCommand("\(run: .watch, path, "--", "cat")")
        }
    }

    func run() async throws {
        var code: Int32 = 0
        try await Program.run {
            var watch = ZnodeWatch(Path(path), isRecursive: tree, client, .own)
            code = try await watch.run(command, includesPresent: now, isOnce: once)
        }
        if code != 0 { throw ExitCode(code) }
    }
}
