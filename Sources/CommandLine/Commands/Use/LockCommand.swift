import ArgumentParser
import GuardedCommands
import Messages

/// The subcommand `aviary lock NAME [--shared] [--wait 10s] -- COMMAND`.
struct LockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock",
        abstract: "Run a command while no other host runs one with the same lock.",
        discussion: """
            The exit code is that of the command. If others have the lock for longer than --wait, it \
            is 75, and the command was not started. If this host loses the lock, for example with its \
            network, the command stops before another host can get the lock, and the exit code is 69. \
            The command finds its fencing token in AVIARY_FENCING_TOKEN.
            """)

    @Argument(help: "The name of the lock, or a znode that other programs use as a lock.")
    var name: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Flag(name: .long, help: "Share the lock with others that use --shared.")
    var shared = false

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait for the lock: 10s, 5m, 0. Default: for ever.")
    var wait: TimeSpan?

    @Option(
        name: .long, parsing: .unconditional,
        help: "Keep the lock at least this long, so that a host with another clock comes too late.")
    var hold: TimeSpan?

    @Option(
        name: .long, parsing: .unconditional,
        help: "The library of other programs that must respect this lock.")
    var names = ForeignNames.curator

    @Flag(name: .long, help: "Say nothing if others have the lock, for cron.")
    var quiet = false

    @OptionGroup var client: ClientOptions

    private static let folder = "/aviary/locks"

    func validate() throws {
        _ = try ClientOptions.path(name, in: LockCommand.folder)
        guard !command.isEmpty else {
            throw ValidationError.missingCommand("\(run: .lock, name, "--", "make")")
        }
    }

    func run() async throws {
        var code: Int32 = 0
        do {
            try await Program.run {
                code = try await LeasedCommand(command, client, .own).lock(
                    name, at: ClientOptions.path(name, in: LockCommand.folder),
                    shared ? .shared : .exclusive, names: names.ofLocks, wait: wait?.duration,
                    hold: hold?.duration, isQuiet: quiet)
            }
        } catch is LeasedCommand.LockIsTaken {
            code = ExitStatus.interrupted.rawValue
        }
        if code != 0 { throw ExitCode(code) }
    }
}
