import AviaryClient
import Configuration
import EnsemblePlan
import Ensembles
import Formats
import Messages
import Reconciler
import Runtimes
import ServerHosts
import Specs

extension ChangeOptions {
    /// Returns a note if ACLs stay that no application needs, and throws if no client could pass them.
    func checkWayBack(of source: DesiredStateSource, in folder: EnsembleFolder) async throws
        -> Message?
    {
        let ensemble = try ManagedEnsemble(folder)
        let losesTLS = ensemble.spec.hasClientTLS && !source.wanted.hasClientTLS
        guard !source.undoesACLs, let old = ensemble.spec.applications,
            let new = source.wanted.applications,
            old != new || losesTLS, !ensemble.isStopped
        else { return nil }
        let undo = Remedy(
            .apply,
            source.undoWords + repeated)
        let mayShutOut = losesTLS && new == .off
        // The change may be the cure for servers that do not answer.
        let seconds = mayShutOut && !acceptOutage ? timeout : min(timeout, 5)
        guard let report = try? await ensemble.closedZnodes(with: new, seconds: seconds) else {
            if mayShutOut, !acceptOutage {
                throw LauncherError(
                    .unreachable,
                    "the ACLs cannot be read now, and without TLS they may shut out every client. Nothing was "
                        ++ "changed. \(run: .doctor) says why. To go on anyway, add --accept-outage"
                )
            }
            return
                "Warning: the ACLs cannot be read now. To undo those of former applications: \(undo)"
        }
        if mayShutOut, !report.closedWithoutTLS.isEmpty {
            throw LauncherError(
                "without TLS, no client could use \(report.closedWithoutTLS.joined(separator: ", ")): the ACLs there name "
                    ++ "certificates. Nothing was changed\(report.caution). To undo the ACLs first: \(undo)"
            )
        }
        return report.closure.map { "Note: \($0). To undo them: \(undo)" }
    }

    /// Makes the changes of access that must not wait for the other steps.
    func beginAccess(of source: DesiredStateSource, in folder: EnsembleFolder) async throws
        -> AccessAccount?
    {
        var settings = ChangeSettings()
        settings.isOutageAccepted = acceptOutage
        settings.unrecordedLeaving = source.unrecordedLeaving
        // A change that will be refused must open nothing.
        guard source.undoesACLs, source.wanted.applications == .off,
            let plan = try await source.applier(settings).plan(), plan.obstacle == nil
        else {
            return try await removeApplications(notIn: source.wanted, of: folder)
        }
        // The steps may take the clients' certificates away.
        try folder.store.update {
            $0.spec?.applications = .off
            $0.wanted?.applications = .off
        }
        return try await Upkeep(folder).settleAccess(
            undoingFor: source, seconds: timeout, Interruption())
    }

    /// Undoes the ACLs that the chart's applications do not need, in one of its pods.
    func undoACLs(at server: ConfiguredServer, isPlan: Bool) async throws -> Bool {
        let spec = try await EnsembleHandle(ensemble.target(nil)).spec
        let credential = server.authentication.map { OperatorCredential(authentication: $0) }
        let access = EnsembleAccess(
            try ConnectString(of: spec.servers, in: spec), credential, of: nil)
        let change = AccessChange(access, isPlan: isPlan, seconds: timeout)
        change.undoes = true
        let account = AccessAccount(try await change.run(revoking: []) { _ in nil })
        output.show(.fields(["applications": account.json]), account.lines.joined(separator: "\n"))
        return account.report.hasChanges
    }

    /// Takes the access from removed applications before all other steps, which may wait for a lost server.
    private func removeApplications(notIn wanted: EnsembleSpec, of folder: EnsembleFolder)
        async throws
        -> AccessAccount?
    {
        guard let old = try folder.state.spec?.applications?.all,
            case .only(let new)? = wanted.applications
        else { return nil }
        let kept = old.filter { $0.isProved(by: new.flatMap(\.identities)) }
        guard kept != old, try !ManagedEnsemble(folder).runningAddresses().isEmpty else {
            return nil
        }
        try folder.store.update {
            $0.spec?.applications = .only(kept)
            // An open change must not bring them back.
            $0.wanted?.applications = .only(kept)
        }
        // The steps may repair what fails here, and the same work follows them.
        do {
            return try await Upkeep(folder).settleAccess(seconds: min(timeout, 5), Interruption())
        } catch let
            error as LauncherError where error.code != .interrupted
        {
            Program.note("The removed applications may have access until the other steps are done.")
            return nil
        }
    }
}
