// Which backup a restore means, if a folder also has those of earlier ensembles.

import Backups
import DataHistory
import Ensembles
import Formats
import Messages
import Specs
import Storage
import SystemCalls

/// Chooses between the present backup of a folder and those that were set aside in it.
///
/// After a disaster, the operator starts an empty ensemble and then restores. By then the folder has
/// the backup of the empty ensemble, and the data is in an earlier one.
struct MeantBackup {
    /// What the present backup of the folder is to the ensemble that gets the data.
    enum Present {
        /// It has no znodes of clients, or no moment at all.
        case empty
        /// It is the ensemble's own and less than a day old, and the servers have data too.
        case young
        case foreign, usual
    }

    enum Choice { case present, earlier, earlierOfEnsemble, ask }

    private static let youthMilliseconds: Int64 = 86_400_000

    let folder: String
    let moment: Moment?
    /// Whether the user has typed the folder.
    let isNamed: Bool
    let allowsOtherEnsemble: Bool
    let output: RecoveryOutput

    func choice(for present: Present) -> Choice {
        switch present {
        case .empty: .earlier
        case .usual: .present
        case .foreign: allowsOtherEnsemble ? .present : .earlierOfEnsemble
        // Clients may have written to the empty ensemble before its restore.
        case .young: allowsOtherEnsemble ? .earlier : isNamed || moment != nil ? .present : .ask
        }
    }

    /// Returns the path of an earlier backup; nil if the present one is meant.
    func earlier(for found: ManagedEnsemble?) throws -> String? {
        let all = EarlierBackups.all(in: folder).sorted { end(of: $0) > end(of: $1) }
        guard !all.isEmpty else { return nil }
        let own = all.filter { found?.state.identities.contains(owner(of: $0) ?? "") == true }
        let choice = choice(for: present(for: found))
        // After the undo of a purge, the young backup continues an earlier one of the same ensemble.
        if choice == .ask, !own.isEmpty { return nil }
        guard choice != .present,
            let path = (choice == .earlierOfEnsemble ? own : own + all).first(where: hasZnodes)
        else { return nil }
        let (present, earlier) = (ShellWord.quoted(folder), ShellWord.quoted(path))
        guard choice != .ask else {
            throw LauncherError(
                "\(folder) has two backups. For the one that has begun with this ensemble: "
                    ++ "\(run: .restore, present). For that of the ensemble before: "
                    ++ "\(run: .restore, earlier, "--other-ensemble")")
        }
        output.note("A new ensemble has taken over \(folder). The backup from before is in \(path)")
        return path
    }

    private func present(for found: ManagedEnsemble?) -> Present {
        guard hasZnodes(folder) else { return .empty }
        guard let found, let owner = owner(of: folder) else { return .usual }
        guard found.state.identities.contains(owner) else { return .foreign }
        let since = try? BackupFolder.since(
            BackupFolder.place(1, in: folder), in: POSIXFileSystem())
        let isYoung = WallClock.milliseconds() - (since?.time ?? 0) < MeantBackup.youthMilliseconds
        // After a restore or a recovery, the ensemble is no longer the empty one.
        let isNew = isYoung && found.state.formerIdentities.isEmpty
        return isNew && found.mayHaveZnodes(output) ? .young : .usual
    }

    /// Whether a backup has znodes of clients at its end or at the moment; a damaged one may have.
    private func hasZnodes(_ path: String) -> Bool {
        guard let backup = try? BackupFolder(path, in: POSIXFileSystem()) else { return true }
        guard backup.newest != nil else { return false }
        func has(at moment: Moment?) -> Bool? {
            guard let way = try? backup.way(to: moment) else { return nil }
            return try? Restoration(way.place, to: way.moment).hasZnodes()
        }
        return has(at: nil) ?? true || moment != nil && has(at: moment) == true
    }

    private func owner(of path: String) -> String? {
        BackupFolder.ensemble(of: path, in: POSIXFileSystem())
    }

    /// Returns up to when a backup has all writes; one from a stream has only the times of its files.
    private func end(of path: String) -> Int64 {
        if let complete = BackupStatus(of: path)?.complete { return complete }
        let place = (try? BackupFolder(path, in: POSIXFileSystem()))?.newest?.place
        let files = (place?.logs ?? []) + (place?.snapshots ?? [])
        return (files.compactMap { FileChange.nanoseconds($0.path) }.max() ?? 0) / 1_000_000
    }
}

extension ManagedEnsemble {
    /// Lets the stopped backups of this ensemble begin a new part, before it gets another one's data.
    ///
    /// Both histories can end with the same zxid. Then the leader would send a backup only what follows.
    func endPartsOfBackups() {
        for path in Set(state.backups + [spec.backup?.folder].compactMap(\.self))
        where BackupFolder.ensemble(of: path, in: POSIXFileSystem()) == state.identity {
            // A backup that runs has the lock; its trial restore reports a wrong tree.
            _ = try? BackupFiles(at: path).nextPart()
        }
    }
}

extension EnsembleRestore {
    /// Returns the earlier backup that the command means; nil if it means what it names.
    func earlierBackup() throws -> String? {
        // A subtree and new directories need no ensemble of this machine.
        let isWorthIt = data.map { !EarlierBackups.all(in: $0).isEmpty } ?? true
        guard isWorthIt else { return nil }
        let found = try data == nil ? findEnsemble() : try? findEnsemble()
        guard let folder = data ?? found?.spec.backup?.folder else { return nil }
        // The servers' files can lead to a moment that no backup has.
        if data == nil, moment != nil, found?.mayHaveZnodes(output) == true { return nil }
        return try MeantBackup(
            folder: folder, moment: moment, isNamed: data != nil,
            allowsOtherEnsemble: allowsOtherEnsemble, output: output
        ).earlier(for: found)
    }
}
