import Configuration
import Ensembles
import Messages
import Runtimes
import Specs

extension ChangeOptions {
    /// Takes the access from removed applications before all other steps, which may wait for a lost server.
    func removeApplications(notIn wanted: EnsembleSpec, of folder: EnsembleFolder) async throws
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
