import Backups
import Ensembles
import Messages
import ServerHosts
import Supervision

/// `aviary up` in the foreground: shows the logs, runs the supervisor, and stops all servers at the end.
struct ForegroundRun {
    let ensemble: ManagedEnsemble

    /// Returns when all servers are stopped, by a signal or by another command.
    func run(until interruption: Interruption) async throws {
        SupervisorProcess.stop(ensemble.folder)
        let supervisor = SupervisorRun(ensemble) { Program.note($0) }
        var ids = ensemble.spec.servers.map(\.id)
        var log = MergedLog(ensemble.servers, isColoured: Program.isColoured, fromStart: false)
        defer { BackupKeeper(ensemble.folder, binary: Program.path).stop() }
        while !interruption.wait(milliseconds: 50) {
            for line in log.newLines() { Program.showPart(line.text) }
            // Without a terminal or reader the servers would run unwatched, so stop them as Ctrl-C
            // does.
            guard Program.isRead() else { break }
            switch await supervisor.pass() {
            case .active, .standby, .waiting: break
            case .allStopped: return Program.note("all servers were stopped by another command")
            case .removed:
                return Program.note("\(ensemble.folder.name) was removed by another command")
            }
            guard supervisor.ensemble.spec.servers.map(\.id) != ids else { continue }
            ids = supervisor.ensemble.spec.servers.map(\.id)
            log = MergedLog(
                supervisor.ensemble.servers, isColoured: Program.isColoured, fromStart: false)
        }
        if !interruption.hasCome { interruption.note() }
        Program.note("stopping \(ids.count) servers")
        await supervisor.end()
        try stop()
        for line in log.newLines() { Program.showPart(line.text) }
        _ = Program.isRead()
    }

    private func stop() throws {
        var (ensemble, progress) = (ensemble, Progress())
        defer { progress.finish() }
        do {
            try ensemble.exclusively(for: "up") { ensemble in
                _ = try ensemble.stop { left in
                    progress.update("stopping, \(left) still running")
                    return true
                }
            }
        } catch {
            let error = LauncherError(describing: error)
            throw LauncherError(
                error.code,
                "some servers may still run: \(error). '\(run: .status)' shows them, "
                    ++ "'\(run: .down)' stops them")
        }
    }
}
