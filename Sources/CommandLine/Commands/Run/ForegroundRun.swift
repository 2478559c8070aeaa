import Ensembles
import Messages
import Reconciler
import Runtimes
import ServerHosts

/// `aviary up` in the foreground: shows the logs, runs the supervisor, and stops all servers at the end.
struct ForegroundRun {
    let ensemble: ManagedEnsemble

    /// Returns when all servers are stopped, by a signal or by another command.
    func run(until interruption: Interruption) async throws {
        let (servers, thread) = (SupervisedEnsemble(ensemble), OwnThread("supervisor"))
        let supervisor = Supervisor(servers, clock: thread, tell: ForegroundRun.show)
        var ids = ensemble.spec.servers.map(\.id)
        var log = MergedLog(ensemble.servers, isColoured: Program.isColoured, fromStart: false)
        while !interruption.wait(milliseconds: 50) {
            for line in log.newLines() { print(line.text) }
            // Without a terminal or reader the servers would run unwatched, so stop them as Ctrl-C
            // does.
            guard Program.isRead() else { break }
            switch await supervisor.pass() {
            case .again: servers.renewCertificates { Program.note($0) }
            case .allStopped: return Program.note("all servers were stopped by another command")
            case .removed:
                return Program.note("\(ensemble.folder.name) was removed by another command")
            }
            guard servers.ensemble.spec.servers.map(\.id) != ids else { continue }
            ids = servers.ensemble.spec.servers.map(\.id)
            log = MergedLog(
                servers.ensemble.servers, isColoured: Program.isColoured, fromStart: false)
        }
        if !interruption.hasCome { interruption.note() }
        Program.note("stopping \(ids.count) servers")
        try stop()
        for line in log.newLines() { print(line.text) }
        _ = Program.isRead()
    }

    private static func show(_ event: Supervisor.Event) {
        switch event {
        case .crashed(let id, let ending, let delay):
            Program.note("server \(id) \(ending); aviary starts it again in \(delay) s" as Message)
        case .notRestarted(let error): Program.note("aviary: " ++ error.message)
        }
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
