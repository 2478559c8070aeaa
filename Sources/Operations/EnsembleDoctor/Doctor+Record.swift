// The findings about the ensemble's record, and about the clean-ups that it has open.

import Ensembles
import Messages
import ServerHosts
import Specs

extension Doctor {
    /// Returns why the folder cannot follow the record; any other finding would rest on old facts.
    static func refusedRecord(of folder: EnsembleFolder) -> Finding? {
        do { try SharedRecord(folder).synchronize() } catch {
            let error = LauncherError(describing: error)
            guard let remedy = error.remedies.first, remedy.subcommand == .attach else {
                return nil
            }
            return Finding(
                "folder-outdated", .error, "\(folder.path) does not match the hosts",
                remedy: "\(remedy)")
        }
        return nil
    }

    static func unsavedRecord(of folder: EnsembleFolder) -> [Finding] {
        SharedRecord(folder).synchronizeOrWarn()
        guard let text = folder.store.takeWarning() else { return [] }
        return [
            Finding(
                "record-behind", .warning, text, preparation: "remove the cause, then: ",
                remedy: "\(run: .doctor)")
        ]
    }

    static func leftovers(of ensemble: ManagedEnsemble) -> [Finding] {
        ensemble.leftovers().map {
            let isBack = $0.host.problem == nil
            return Finding(
                "server-left-over", isBack ? .warning : .hint,
                "the former server \($0.server.id) can still serve clients on \($0.server.host)"
                    + (isBack ? "" : ", if that host returns"),
                remedy: "\(run: .doctor, "--fix")", repair: isBack ? .removeLeftovers : nil)
        }
    }
}
