import ArgumentParser

/// The subcommand `aviary kill ID…`.
struct KillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Kill servers at once, like a crash (SIGKILL).")

    @OptionGroup var servers: ServerOptions
    @OptionGroup var outage: OutageOptions

    func run() throws {
        try Program.run {
            let (ensemble, ids) = try servers.find(toStopBy: .kill)
            try outage.perform(without: ids, of: ensemble, for: .kill) { loss in
                defer { loss.noteRemedy(.start) }
                try servers.send(.kill, "killed", to: ids, of: ensemble)
            }
        }
    }
}
