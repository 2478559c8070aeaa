import ArgumentParser
import GuardedCommands

/// The hidden subcommand `aviary command-guard`: a process that runs a command, and ends it when its lock ends.
///
/// It leads the group of processes to which the command belongs. Its orders come from the subcommand that needs
/// the command, through a socket. The socket also ends if that subcommand is killed.
struct CommandGuard: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "command-guard",
        abstract: "Stop a command when its lock is lost.", shouldDisplay: false)

    @Argument(help: "The descriptor of the socket.")
    var socket: Int32

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    func run() throws {
        guard !command.isEmpty, var duty = GuardDuty(socket, command) else {
            throw ExitCode(ExitStatus.failed.rawValue)
        }
        if !duty.perform() { throw ExitCode(ExitStatus.failed.rawValue) }
    }
}
