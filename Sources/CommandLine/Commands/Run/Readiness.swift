import ConsoleAccess
import EnsembleDoctor
import Ensembles
import Formats
import Messages
import Runtimes
import ServerHosts
import Specs
import SystemCalls

/// Waits until started servers are ready, or reports why they are not.
struct Readiness {
    private let ensemble: ManagedEnsemble
    private let started: [Int]
    private let stopped: [Int]
    private let begun: Double
    private let isDetached: Bool

    /// `started` are the servers to stop again if the ensemble does not become ready.
    ///
    /// `stopped` are those that a command had stopped before.
    init(
        _ ensemble: ManagedEnsemble, _ started: [Int], stopped: [Int], since begun: Double,
        isDetached: Bool
    ) {
        self.ensemble = ensemble
        self.started = started
        self.stopped = stopped
        self.begun = begun
        self.isDetached = isDetached
    }

    /// Waits until the ensemble is ready, and shows its status.
    func await(seconds: Double, _ interruption: Interruption, _ output: OutputOptions) async throws
    {
        var progress = Progress(since: begun)
        var hasLost = false
        let (isReady, status) = ensemble.wait(seconds: seconds) {
            $0.isReady
        } while: { status in
            ProcessEnding.reap()
            let serving = status.servers.count { $0.mode != nil }
            progress.update("starting, \(serving) of \(status.servers.count) serving")
            hasLost = status.servers.contains { $0.pid == nil && started.contains($0.id) }
            return !hasLost && !interruption.hasCome
        }
        progress.finish()
        if !isReady, interruption.hasCome {
            stopAgain()
            throw LauncherError(
                .interrupted,
                "interrupted. The started servers were stopped again. To start them: "
                    ++ "'\(run: .up)'")
        }
        // A majority can serve although a server is late.
        if isReady || status.leader != nil, !hasLost {
            _ = try await ManagedEnsemble(ensemble.folder).changeAccess(
                to: ensemble.spec.applications, seconds: seconds
            ) { interruption.hasCome }
        }
        if ensemble.spec.applications == nil, status.servers.contains(where: \.hasApplications) {
            Program.note(
                "\(Doctor.applicationsOfData.text). To change that, \(Doctor.applicationsOfData.remedy)"
                    as Message)
        }
        if isReady { try Upkeep(ensemble.folder).settleSecret() }
        if isReady { return show(status, output) }
        if hasLost { throw lost(status) }
        throw late(status, seconds)
    }

    /// Stops the started servers.
    ///
    /// One that had died beside running ones stays a matter for the supervisor.
    private func stopAgain() {
        let isWhole = started.count == ensemble.spec.servers.count
        _ = try? ensemble.stop(started.filter { isWhole || stopped.contains($0) })
        _ = try? ensemble.stop(started, restarting: true)
    }

    /// Changes of the spec that the running servers do not have yet.
    private var left: [SpecDifference] { ensemble.resumption?.left ?? [] }

    private func show(_ status: EnsembleStatus, _ output: OutputOptions) {
        let milliseconds = Int((MonotonicClock.seconds() - begun) * 1000)
        let addresses = status.servers.map(\.clientAddress).joined(separator: ",")
        // In the foreground aviary must still stop the servers if the terminal is gone.
        let show = isDetached ? output.show : output.showAndGoOn
        let console = console()
        // The supervisor starts the backup after this.
        var shown = status
        if status.backup?.pid == nil { shown.backup = nil }
        let hint = console.map { place in
            "Console: \(place.address ?? "type '\(Remedy(.console).command())'")\n"
        }
        show(
            status.json().adding([
                JSONValue.Field("milliseconds", .integer(milliseconds)),
                JSONValue.Field("connect", .string(addresses)),
                JSONValue.Field("leftToApply", .list(left.map { .string($0.text) })),
                JSONValue.Field("console", JSONValue(console?.plannedAddress)),
            ]),
            StatusTable(shown).text(width: Program.size?.width, isColoured: Program.isColoured)
                + "\n\n\(hint ?? "")\(status.name) is ready in \(milliseconds) ms; clients connect to \(addresses)"
        )
    }

    /// Finds the console, which opens its port while the servers find their leader.
    private func console() -> ConsolePlace? {
        let end = MonotonicClock.seconds() + (ConsolePlace.isExpected(of: ensemble) ? 0.5 : 0)
        while true {
            let place = ConsolePlace.find(ensemble)
            if place != nil || MonotonicClock.seconds() >= end { return place }
            MonotonicClock.sleep(milliseconds: 20)
        }
    }

    /// Stops all started servers, because at least one ended right after its start.
    ///
    /// That server would end again, so the others are of no use.
    private func lost(_ status: EnsembleStatus) -> LauncherError {
        let ended = zip(ensemble.servers, status.servers).filter {
            $1.pid == nil && started.contains($1.id)
        }
        for (server, _) in ended {
            Program.note("server \(server.server.id): " ++ MergedLog.reason(of: server))
        }
        stopAgain()
        let path = ended.first?.0.logPath ?? ensemble.folder.path
        return LauncherError(
            "\(ended.count) of \(status.servers.count) servers of \(status.name) exited at "
                ++ "once, so the others were stopped, too. The reasons are above; the whole log "
                ++ "is in \(path). Fix the problems and type '\(run: .up)' again")
    }

    private func late(_ status: EnsembleStatus, _ seconds: Double) -> LauncherError {
        for (server, row) in zip(ensemble.servers, status.servers) where row.mode == nil {
            Program.note("server \(row.id): " ++ MergedLog.reason(of: server))
        }
        let missing = status.missing ?? "a server is late"
        if !isDetached { stopAgain() }
        return LauncherError(
            .unreachable,
            "\(status.name) is not ready after \(Int(seconds)) s: \(missing). "
                ++ (isDetached
                    ? "Its servers still run: '\(run: .wait)' waits longer, '\(run: .down)' "
                        ++ "stops them"
                    : "Its servers were stopped. '\(run: .logs)' shows their logs, "
                    ++ "'\(run: .up, "--timeout", "SECONDS")' waits longer"))
    }
}
