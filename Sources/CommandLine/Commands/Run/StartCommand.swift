import ArgumentParser
import Ensembles

/// The subcommand `aviary start ID…`.
struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start stopped servers, and wait until they serve.",
        discussion: "It does not wait while too few servers run to elect a leader.")

    @OptionGroup var servers: ServerOptions
    @OptionGroup var service: ServiceWait

    func run() async throws {
        try await Program.run { try await start() }
    }

    /// Starts the servers; `isQuiet` leaves standard output to another command.
    func start(isQuiet: Bool = false) async throws {
        let (found, ids) = try servers.find()
        try await found.keepingStopped(ids) { try await start(ids, of: found, isQuiet: isQuiet) }
    }

    private func start(_ ids: [Int], of found: ManagedEnsemble, isQuiet: Bool) async throws {
        var ensemble = found
        var started: [Int] = []
        // The data may have an older policy, as after a restore.
        let hasPolicy =
            ensemble.spec.hasApplications || !ensemble.state.revoked.isEmpty
        let needsPolicy = hasPolicy && ensemble.status().leader == nil
        try ensemble.exclusively(for: "start") { ensemble in
            try ensemble.checkIDs(ids)
            if let note = ensemble.openRestoreNote { Program.note(note) }
            for id in ids {
                if try ensemble.start(id) {
                    started.append(id)
                } else {
                    Program.note("server \(id) is already running")
                }
            }
            try servers.checkAlive(ensemble, started)
        }
        try Upkeep(ensemble.folder).adjustSupervisor()
        let interruption = Interruption()
        if try service.require(ids, of: ensemble, interruption), needsPolicy {
            try await Upkeep(ensemble.folder).settleAccess(seconds: service.timeout, interruption)
        }
        if !isQuiet { servers.report(ensemble, started, "started") }
    }
}
