import ArgumentParser
import Messages
import ServerHosts

/// The subcommand `aviary restart ID…`.
struct RestartCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Stop servers cleanly and start them again.",
        discussion: """
            One after the other, without waiting until each serves again. 'aviary roll' waits.
            """)

    @OptionGroup var servers: ServerOptions

    func run() throws {
        try Program.run {
            let (found, ids) = try servers.find()
            var ensemble = found
            let interruption = Interruption()
            ensemble.announceLoss(ids)
            try ensemble.exclusively(for: "restart") { ensemble in
                try ensemble.checkIDs(ids)
                for each in ensemble.servers where ids.contains(each.server.id) {
                    try each.requireProgram()
                }
                for id in ids {
                    _ = try ensemble.stopShowingProgress([id], interruption)
                    guard try ensemble.start(id) else {
                        throw LauncherError(
                            "another process started server \(id) during this restart"
                        )
                    }
                }
            }
            try servers.checkAlive(ensemble, ids)
            servers.report(ensemble, ids, "restarted")
        }
    }
}
