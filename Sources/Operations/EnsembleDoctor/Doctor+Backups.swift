// Whether an earlier moment of the ensemble can be brought back.

import Backups
import Ensembles
import Formats
import Messages
import ServerHosts
package import Specs

/// What this machine knows of the backups of an ensemble.
package enum BackupFact: Equatable, Sendable {
    /// None was begun here.
    case missing
    /// The last one has ended. `options` are the words that it was started with, beside the ensemble.
    case stopped(folder: String, options: String = "")
    /// It runs, and lacks more than the last seconds.
    case behind(folder: String, reason: String)
    /// It runs, and its last trial restore has failed.
    case unrestorable(reason: String)
}

extension Doctor {
    func examineBackups() -> [Finding] {
        // An observer that is no member is probably a backup on another machine.
        guard let backup = facts.backup, backup != .missing || !facts.hasUnknownObserver else {
            return []
        }
        let name = facts.ensemble
        switch backup {
        case .missing:
            return [
                // Ensembles for tests need no backup.
                Finding(
                    "no-backup", .hint,
                    "no backup of \(name) was begun on this machine: without one, deleted data "
                        + "cannot come back from longer ago than the servers keep their files",
                    remedy: "\(run: .backup, "DIR", source)")
            ]
        case .stopped(let folder, let options):
            return [
                Finding(
                    "backup-stopped", .warning,
                    "the backup in \(folder) does not run: it lacks all newer writes",
                    remedy: "\(run: .backup, word(folder), source, options)")
            ]
        case .unrestorable(let reason):
            return [Doctor.failedTrial(reason, remedy: "\(run: .backup, "NEW_DIR", source)")]
        case .behind(let folder, let reason):
            return [
                Finding(
                    "backup-behind", .warning, "the backup in \(folder) is behind: \(reason)",
                    remedy: "\(run: .backup, "--status", word(folder))")
            ]
        }
    }

    /// Returns a finding if this user cannot make or write the backup's folder.
    package static func backupFolder(of spec: EnsembleSpec) -> [Finding] {
        guard let path = spec.backup?.folder,
            !MachineProbe.inspect(path, isToBeMade: true, measuresSpeed: false).isWritable
        else { return [] }
        return [
            Finding(
                "directory-read-only", .error,
                "you may not write \(path), so there is no backup",
                remedy:
                    "sudo install -d -o \"$(id -un)\" \(ShellWord.quoted(path))   # or name another "
                    ++ "folder in the spec, such as ~/backup")
        ]
    }

    static func failedTrial(_ reason: String, remedy: Message) -> Finding {
        Finding(
            "backup-trial-failed", .error, "the trial restore of the backup has failed: \(reason)",
            remedy: remedy)
    }

    /// The words by which `aviary backup` finds the ensemble.
    private var source: String {
        facts.specFile.map { "--spec \(word($0))" } ?? "--ensemble \(facts.ensemble)"
    }
}
