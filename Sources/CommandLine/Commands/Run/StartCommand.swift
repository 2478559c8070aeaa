import ArgumentParser

/// The subcommand `aviary start ID…`.
struct StartCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start stopped servers.",
        discussion: "'aviary wait' then waits until they serve.")

    @OptionGroup var servers: ServerOptions

    func run() throws {
        try Program.run {
            var ensemble = try servers.find()
            var started: [Int] = []
            try ensemble.exclusively(for: "start") { ensemble in
                try ensemble.checkIDs(servers.ids)
                ensemble.folder.noteOpenRestore()
                for id in servers.ids {
                    if try ensemble.start(id) {
                        started.append(id)
                    } else {
                        Program.note("server \(id) is already running")
                    }
                }
            }
            try servers.checkAlive(ensemble, started)
            servers.report(ensemble, started, "started")
            try ensemble.folder.adjustSupervisor()
        }
    }
}
