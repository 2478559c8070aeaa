import Configuration
import Ensembles
import Messages
import Runtimes
import Specs

extension EnsembleFolder {
    /// Gives the servers the applications on record, and says what that has changed.
    @discardableResult
    func settleAccess(seconds: Double, _ interruption: Interruption) async throws -> AccessAccount?
    {
        let account = try await changeAccess(to: load()?.applications, seconds: seconds) {
            interruption.hasCome
        }
        for line in account?.lines ?? [] { Program.note(line) }
        return account
    }
}

extension ChangeOptions {
    /// Takes the access from removed applications before all other steps, which may wait for a lost server.
    func removeApplications(notIn wanted: EnsembleSpec, of folder: EnsembleFolder) async throws
        -> AccessAccount?
    {
        guard var record = try folder.load(), let old = record.applications?.all,
            case .only(let new)? = wanted.applications
        else { return nil }
        let kept = old.filter { $0.isProved(by: new.flatMap(\.identities)) }
        guard kept != old, try !folder.runningAddresses().isEmpty else { return nil }
        record.applications = .only(kept)
        // An open change must not bring them back.
        if var open = try folder.loadWanted() {
            open.applications = record.applications
            try folder.saveWanted(open)
        }
        try folder.save(record)
        // The steps may repair what fails here, and the same work follows them.
        do {
            return try await folder.settleAccess(seconds: min(timeout, 5), Interruption())
        } catch let
            error as LauncherError where error.code != .interrupted
        {
            Program.note("The removed applications may have access until the other steps are done.")
            return nil
        }
    }
}
