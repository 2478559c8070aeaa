// Runs a `ManagedRecovery` under the ensemble's lock, and waits until the ensemble serves again.

internal import AviaryRecords
package import Ensembles
import Formats
internal import Messages

extension ManagedEnsemble {
    /// Returns what a recovery would keep, and what may be missing.
    package mutating func planRecovery(
        _ request: RecoveryRequest, _ output: RecoveryOutput
    ) throws -> DataLossText {
        guard state.recovery != nil || state.hasOpenRestore else {
            return try ManagedRecovery(self, request, output).observe().text
        }
        // After an interruption, the observation moves files.
        return try exclusively(for: "recover") {
            let recovery = ManagedRecovery($0, request, output)
            return try recovery.settled ?? recovery.observe().text
        }
    }

    /// Recovers the ensemble, and returns its status when it is ready.
    ///
    /// `show` gets the data loss report before any data is replaced. `timeout` is in seconds.
    package mutating func recover(
        _ request: RecoveryRequest, _ output: RecoveryOutput, timeout: Double,
        show: (DataLossText) -> Void
    ) throws -> EnsembleStatus {
        // Another terminal may just have recovered the ensemble.
        let next = try exclusively(for: "recover") {
            try ManagedRecovery($0, request, output).run(show: show)
        }
        let (isReady, status) = next.wait(seconds: timeout) { $0.isReady }
        note(lost: request.lost, next, output)
        guard isReady else {
            throw LauncherError(
                .unreachable,
                "\(folder.name) has its new data, but is not ready after \(Int(timeout)) s: "
                    ++ "\(status.missing ?? "a server is late"). Its servers still run: "
                    ++ "'\(run: .wait)' waits longer, '\(run: .logs)' shows why")
        }
        return status
    }

    /// Says what must not happen to the lost servers, and where new ones are missing.
    private func note(lost: Set<ServerID>, _ next: ManagedEnsemble, _ output: RecoveryOutput) {
        let ids = lost.sorted().map(\.description)
        guard !ids.isEmpty else { return }
        output.note(
            "Never start \(ids.count == 1 ? "server" : "servers") \(ids.joined(separator: " and ")) "
                ++ "with the old data again. They cannot join this ensemble, but a majority of them "
                ++ "would serve that data to clients")
        let missing = spec.servers.count - next.spec.servers.count
        guard missing > 0 else { return }
        output.note(
            "\(missing.counted("server")) fewer than before: the hosts of the others do not answer. "
                ++ "When one is back, first remove its service: systemctl disable --now "
                ++ "aviary-\(folder.name)-ID. To have as many servers as before, write new ones "
                ++ "into the spec: \(run: .spec) > SPEC, then \(run: .apply, "SPEC")")
    }
}
