import ArgumentParser

/// The subcommand `aviary resume ID…`.
struct ResumeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume paused servers (SIGCONT).")

    @OptionGroup var servers: ServerOptions

    func run() throws {
        try Program.run {
            let (ensemble, ids) = try servers.find()
            try servers.send(.resume, "resumed", to: ids, of: ensemble)
        }
    }
}
