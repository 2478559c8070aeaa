import ArgumentParser

/// The subcommand `aviary pause ID…`.
struct PauseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Freeze servers, like a stalled machine (SIGSTOP).")

    @OptionGroup var servers: ServerOptions

    func run() throws { try Program.run { try servers.send(.stop, "paused", remedy: .resume) } }
}
