import Ensembles
import Messages
import ServerHosts
import ServerProbes
import Specs
import SystemCalls

/// Runs an ensemble in the foreground: shows logs, restarts ended servers, and stops all at the
/// end.
struct Supervisor {
    private var ensemble: ManagedEnsemble
    private var log: MergedLog
    private var attempts: [Int: Int] = [:]
    private var restartAt: [Int: Double] = [:]

    init(_ ensemble: ManagedEnsemble) {
        self.ensemble = ensemble
        self.log = MergedLog(ensemble.servers, isColoured: Program.isColoured, fromStart: false)
    }

    /// Returns when all servers are stopped, by a signal or by another verb ('aviary down').
    ///
    /// - Throws: a complaint if servers could not be stopped.
    func run(until interruption: Interruption) throws {
        var running = self
        while !interruption.wait(milliseconds: 50) {
            // Without a terminal or reader the servers would run unwatched, so stop them as Ctrl-C
            // does.
            if !running.showLog() {
                interruption.note()
                continue
            }
            if running.ensemble.folder.isGone {
                Program.note("\(running.ensemble.folder.name) was removed by another command")
                return
            }
            running.followChange()
            running.revive()
            if running.isAllStopped {
                Program.note("all servers were stopped by another command")
                return
            }
        }
        Program.note("stopping \(running.ensemble.servers.count) servers")
        try running.stop()
        _ = running.showLog()
    }

    private mutating func stop() throws {
        var progress = Progress()
        defer { progress.finish() }
        do {
            try ensemble.exclusively(for: "up") { ensemble in
                _ = try ensemble.stop { left in
                    progress.update("stopping, \(left) still running")
                    return true
                }
            }
        } catch {
            throw LauncherError(
                LauncherError(forUser: error)?.code ?? .failed,
                "some servers may still run: "
                    + "\(LauncherError(describing: error)). 'aviary "
                    + "status' shows them, 'aviary down' stops them")
        }
    }

    /// Prints new log lines; returns false once the terminal or reader is gone.
    private mutating func showLog() -> Bool {
        for line in log.newLines() { print(line.text) }
        return Program.isRead()
    }

    private var isAllStopped: Bool {
        ensemble.servers.allSatisfy {
            ensemble.isMeantToBeStopped($0) && ServerProcess($0).pid == nil
        }
    }

    /// Starts to watch servers that have joined, and forgets former ones.
    private mutating func followChange() {
        let before = ensemble.servers.map(\.server.id)
        guard ensemble.refresh(), ensemble.servers.map(\.server.id) != before else { return }
        log = MergedLog(ensemble.servers, isColoured: Program.isColoured, fromStart: false)
    }

    /// Restarts ended servers; each attempt for the same server waits longer.
    private mutating func revive() {
        ProcessEnding.reap()
        guard !ensemble.isChanging else { return }
        let now = MonotonicClock.seconds()
        for server in ensemble.servers where ServerProcess(server).pid == nil {
            let id = server.server.id
            if ensemble.isMeantToBeStopped(server) {
                restartAt[id] = nil
                continue
            }
            guard let time = restartAt[id] else {
                let attempt = attempts[id, default: 0]
                attempts[id] = attempt + 1
                let wait = min(30, 0.2 * Double(1 << min(attempt, 8)))
                restartAt[id] = now + wait
                Program.note(
                    "server \(id) \(server.endingText); aviary starts it again in \(wait) s")
                continue
            }
            guard now >= time else { continue }
            restartAt[id] = nil
            do {
                try ensemble.exclusively(for: "up") { ensemble in
                    // Another verb may have stopped or replaced the server during the wait.
                    guard ensemble.servers.contains(where: { $0.server.id == id }),
                        !ensemble.isMeantToBeStopped(server)
                    else { return }
                    _ = try ensemble.start(id)
                }
            } catch {
                Program.note(
                    "aviary: \(LauncherError(describing: error))")
            }
        }
    }
}
