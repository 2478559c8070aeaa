import ArgumentParser

/// The subcommand `aviary kill ID…`.
struct KillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Kill servers at once, like a crash (SIGKILL).")

    @OptionGroup var servers: ServerOptions

    func run() throws { try Program.run { try servers.send(.kill, "killed", remedy: .start) } }
}
