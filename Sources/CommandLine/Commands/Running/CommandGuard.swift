import ArgumentParser

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The hidden verb `aviary command-guard`: a process that runs a command, and ends it when its lock ends.
///
/// It leads the group of processes to which the command belongs. Its orders come from the verb that needs
/// the command, through a socket. The socket also ends if that verb is killed.
struct CommandGuard: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "command-guard",
        abstract: "End a command when the lock for it ends.", shouldDisplay: false)

    @Argument(help: "The descriptor of the socket.")
    var socket: Int32

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    /// Signals that are for the command alone.
    static let passedOn = [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2]

    /// Those of them that this program handles.
    ///
    /// After `nohup`, it still ignores what it was started to ignore: a Ctrl-C for a script does not end the
    /// services that the script has started.
    static var handled: [CInt] {
        passedOn.filter { !Interruption.isDetached || !Interruption.ignored.contains($0) }
    }

    func run() throws {
        guard !command.isEmpty, var duty = GuardDuty(socket, command) else {
            throw ExitCode(ExitStatus.failed.rawValue)
        }
        if !duty.perform() { throw ExitCode(ExitStatus.failed.rawValue) }
    }
}
