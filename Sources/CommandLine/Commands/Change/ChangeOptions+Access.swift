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
    func removeApplications(notIn wanted: EnsembleSpec, of folder: EnsembleFolder) async throws {
        guard var record = try folder.load(), let old = record.applications?.all,
            case .only(let new)? = wanted.applications,
            !Set(old.flatMap(\.identities)).isSubset(of: new.flatMap(\.identities))
        else { return }
        record.applications = wanted.applications
        guard record.obstacleToApplications == nil, try !folder.runningAddresses().isEmpty else {
            return
        }
        try folder.save(record)
        // The steps may repair what fails here, and the same work follows them.
        do { try await folder.settleAccess(seconds: min(timeout, 5), Interruption()) } catch let
            error as LauncherError where error.code != .interrupted
        {
            Program.note("The removed applications may have access until the other steps are done.")
        }
    }
}
