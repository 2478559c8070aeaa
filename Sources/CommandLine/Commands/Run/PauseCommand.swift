import ArgumentParser

/// The subcommand `aviary pause ID…`.
struct PauseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Freeze servers, like a stalled machine (SIGSTOP).")

    @OptionGroup var servers: ServerOptions
    @OptionGroup var outage: OutageOptions

    func run() throws {
        try Program.run {
            let (ensemble, ids) = try servers.find(toStopBy: .pause)
            try outage.perform(without: ids, of: ensemble, for: .pause) { loss in
                defer { loss.noteRemedy(.resume) }
                try servers.send(.stop, "paused", to: ids, of: ensemble)
            }
        }
    }
}
