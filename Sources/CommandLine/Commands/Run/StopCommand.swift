import ArgumentParser

/// The subcommand `aviary stop ID…`.
struct StopCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop servers cleanly. 'aviary start ID' starts them again.")

    @OptionGroup var servers: ServerOptions
    @OptionGroup var outage: OutageOptions

    func run() throws {
        try Program.run {
            let (ensemble, ids) = try servers.find(toStopBy: .stop)
            try outage.perform(without: ids, of: ensemble, for: .stop) { loss in
                let stopped = try ensemble.stopShowingProgress(ids, Interruption())
                for id in ids where !stopped.contains(id) {
                    Program.note("server \(id) was not running")
                }
                servers.report(ensemble, stopped, "stopped")
                loss.noteRemedy(.start)
            }
        }
    }
}
