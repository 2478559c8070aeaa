import ArgumentParser
import Ensembles
import Messages

/// The subcommand `aviary restart ID…`.
struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Stop servers cleanly and start them again.",
        discussion: """
            Each one serves again before the next one stops. 'aviary roll' also lets the leader hand \
            over first.
            """)

    @OptionGroup var servers: ServerOptions
    @OptionGroup var outage: OutageOptions
    @OptionGroup var service: ServiceWait

    func run() async throws {
        try await Program.run {
            let (found, ids) = try servers.find(toStopBy: .restart)
            try await found.keepingStopped(ids) { try restart(ids, of: found) }
        }
    }

    private func restart(_ ids: [Int], of found: ManagedEnsemble) throws {
        var ensemble = found
        let interruption = Interruption()
        try ensemble.exclusively(for: "restart") { ensemble in
            try ensemble.checkIDs(ids)
            for id in ids { try ensemble.requireRestartable(id) }
            for id in ids {
                if outage.guards(ensemble) {
                    try ensemble.requireMajority(without: [id], for: .restart)
                } else {
                    ensemble.announceLoss([id])
                }
                _ = try ensemble.stopShowingProgress([id], interruption, restarting: true)
                guard try ensemble.start(id) else {
                    throw LauncherError(
                        "another process started server \(id) during this restart"
                    )
                }
                try servers.checkAlive(ensemble, [id])
                try service.require([id], of: ensemble, interruption)
            }
        }
        servers.report(ensemble, ids, "restarted")
    }
}
