import ArgumentParser
import Ensembles

/// The subcommand `aviary start ID…`.
struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start stopped servers.",
        discussion: "'aviary wait' then waits until they serve.")

    @OptionGroup var servers: ServerOptions

    func run() async throws {
        try await Program.run { try await start() }
    }

    /// Starts the servers; `isQuiet` leaves standard output to another command.
    func start(isQuiet: Bool = false) async throws {
        let (found, ids) = try servers.find()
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
        }
        try servers.checkAlive(ensemble, started)
        if !isQuiet { servers.report(ensemble, started, "started") }
        try Upkeep(ensemble.folder).adjustSupervisor()
        guard needsPolicy else { return }
        let voters = ensemble.spec.servers.count { !$0.isObserver }
        let (hasLeader, _) = ensemble.wait(seconds: 60) {
            $0.leader != nil
        } while: { status in
            status.servers.count { $0.pid != nil } > voters / 2
        }
        if hasLeader {
            try await Upkeep(ensemble.folder).settleAccess(seconds: 60, Interruption())
        }
    }
}
