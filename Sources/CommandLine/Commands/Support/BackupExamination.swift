import Ensembles
import Backups
import EnsembleDoctor
import ServerHosts

// Finds the backups of an ensemble, for the doctor.

extension DoctorFacts {
    /// Looks at the backups that were begun on this machine.
    ///
    /// `folder` is that of an ensemble of the launcher. Backups of others are found by their members.
    mutating func lookForBackups(of folder: EnsembleFolder? = nil, in home: EnsembleHome) {
        let others = home.backups.filter { BackupStatus.isBackup($0, of: wanted) }
        let known = (others + (folder?.backups ?? [])).compactMap { path in
            BackupStatus.awaited(in: path).map { (path: path, status: $0) }
        }
        let now = Int64(MachineProbe.time * 1000)
        let running = known.filter { $0.status.runs(at: now) }
        guard !running.isEmpty else {
            // Without its folder, the user has given a backup up.
            backup =
                known.last.map { last in
                    .stopped(folder: last.path, options: BackupOptions.read(in: last.path))
                } ?? .missing
            return
        }
        let lacks = running.compactMap { each in
            each.status.lack(at: now).map { (each.path, $0) }
        }
        // One good backup is enough.
        guard lacks.count == running.count, let (path, reason) = lacks.last else { return }
        backup = .behind(folder: path, reason: reason)
    }
}
