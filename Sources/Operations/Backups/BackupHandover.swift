internal import DataHistory
package import Ensembles
internal import Formats
package import Messages
internal import ServerHosts
internal import Specs
internal import Storage
internal import SystemCalls

/// Gives the folder of a spec's backup to a new ensemble, and sets the backup that it has aside.
///
/// The folder can be a mount point, so the older backup moves into a subfolder (`EarlierBackups`).
package struct BackupHandover {
    private let path: String
    private let fileSystem = POSIXFileSystem()
    /// The identity of the ensemble whose backup the folder has; nil if the backup names none.
    private let owner: String?
    /// The folder of all ensembles of this launcher.
    private let home: String

    /// Returns nil unless the folder has a backup that the ensemble must not continue.
    ///
    /// `identities` are those that the ensemble has and had; none if it was not started yet.
    package init?(_ path: String, to identities: [String], in home: EnsembleHome) {
        (self.path, self.home) = (path, home.path)
        owner = BackupFolder.ensemble(of: path, in: fileSystem)
        if let owner {
            if identities.contains(owner) { return nil }
        } else if (try? BackupFolder(path, in: fileSystem).newest) == nil {
            return nil
        }
    }

    private var subject: String {
        owner.map { "the backup of another ensemble, \($0)" }
            ?? "a backup that does not name its ensemble"
    }

    /// Why the folder must stay with its ensemble; nil if neither that one nor its backup runs.
    ///
    /// After a backup was killed, the answer takes up to ten seconds.
    package var refusal: String? {
        // The status also shows a backup of another machine, which the folder's lock may not.
        let isWritten = BackupStatus.awaited(in: path)?.runs(at: WallClock.milliseconds()) == true
        guard isWritten || isOwnerRunning else { return nil }
        return "\(path) has \(subject), which still runs"
    }

    /// Whether the owner runs here, and wants this folder; its backup may be between two starts.
    private var isOwnerRunning: Bool {
        let home = EnsembleHome(home)
        return home.names.compactMap { try? ManagedEnsemble(home.folder($0)) }.contains { other in
            other.state.identities.contains { $0 == owner }
                && other.spec.backup?.folder.flatMap(Files.resolved) == Files.resolved(path)
                && other.servers.contains { ServerProcess($0).pid != nil }
        }
    }

    /// What `perform` is going to do.
    package var announcement: Message {
        let place = (try? destination()) ?? path
        return "\(path) has \(subject). When the new backup starts, the older one moves to \(place)"
            ++ BackupHandover.wayBack(from: place)
    }

    /// Returns a sentence for each backup that was set aside in a folder after a time.
    package static func moves(in path: String, since time: Int64) -> [Message] {
        EarlierBackups.all(in: path)
            .filter { (FileChange.nanoseconds($0) ?? 0) / 1_000_000 >= time }.map(account)
    }

    private static func account(of place: String) -> Message {
        "The backup's folder had the backup of another ensemble. That one is now in \(place)"
            ++ wayBack(from: place)
    }

    private static func wayBack(from place: String) -> Message {
        ", and stays until you delete it. To see what a restore of it would do: "
            ++ "\(run: .restore, ShellWord.quoted(place), "--other-ensemble", "--plan")"
    }

    /// Sets the backup aside, and returns where it is; a second call completes an interrupted one.
    func perform() throws -> Message {
        if let refusal { throw LauncherError(.misused, "\(refusal). Choose another folder") }
        let lock = try BackupFiles.lock(path)
        defer { withExtendedLifetime(lock) {} }
        // An owner that cannot be read may be this ensemble.
        _ = try LauncherFile.text("\(path)/\(BackupFolder.ensembleFile)")
        let place = try destination()
        // The observer's folder names the owner, so its move ends the handover.
        try fileSystem.makePrivateDirectory(BackupParts(path: path).observer)
        for name in try contents() + ["observer"] {
            try SetAside.move("\(path)/\(name)", into: place, as: name, in: fileSystem)
        }
        return BackupHandover.account(of: place)
    }

    /// Returns the names that belong to the backup; files of the user stay.
    ///
    /// The oldest part goes first. So after a crash, the folder has the newest part or none.
    private func contents() throws(StorageError) -> [String] {
        let parts = try BackupFolder.numbers(in: path, of: fileSystem).map {
            String(BackupFolder.place($0, in: "").dropFirst())
        }
        let others = try fileSystem.list(path).filter { name in
            ["status.json", "site.json", SharedRecord.fileName].contains(name)
                || name.drop(while: \.isNumber) == "-" + SharedRecord.fileName
        }
        return parts + others
    }

    /// Returns the subfolder of an interrupted handover, or else a new one.
    private func destination() throws(StorageError) -> String {
        let (name, moving) = (EarlierBackups.name(for: owner), try contents())
        let taken = try fileSystem.list(path).filter { each in
            guard each.hasPrefix(name) else { return false }
            guard let names = try? fileSystem.list("\(path)/\(each)") else { return true }
            return names.contains { $0 == "observer" || moving.contains($0) }
        }
        return (path.hasSuffix("/") ? path : path + "/") + SetAside.freeName(name, among: taken)
    }
}
