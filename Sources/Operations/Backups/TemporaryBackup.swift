internal import AviaryRecords
internal import DataHistory
internal import Formats
internal import Messages
internal import ServerHosts
internal import Storage
internal import SystemCalls

/// The folder of a backup that only a command keeps.
///
/// If the command has failed or the program was killed, the folder has writes that the command has not
/// stored. So it stays until a backup finds the same history on the servers.
enum TemporaryBackup {
    /// Whose history a folder has, and how far.
    struct Reach {
        /// The identity of the ensemble, or else its name.
        var ensemble: String
        var zxid: Zxid

        /// Whether this history continues another; a restored one skips many epochs, and lacks writes.
        func includes(_ other: Reach) -> Bool {
            ensemble == other.ensemble && zxid >= other.zxid
                && Int64(zxid.epoch.rawValue) - Int64(other.zxid.epoch.rawValue)
                    < Int64(Epoch.stepOfRestoration)
        }
    }

    /// No user names a backup like this, so no backup of a user is removed.
    private static let prefix = ".aviary-stream-"

    /// Returns a folder that does not exist yet.
    static func newFolder() -> String {
        "\(Files.temporaryFolder)/\(prefix)\(String(UInt64.random(in: .min ... .max), radix: 36))"
    }

    /// Removes the folder of a backup that ends, unless its command lacks some of its writes.
    static func end(_ folder: String, isStored: Bool, say: (Message) -> Void) {
        guard isStored || !hasHistory(folder) else { return say(note(about: folder)) }
        try? FileTree.remove(folder, in: POSIXFileSystem())
    }

    /// Removes the folders that earlier programs have left, if the backup in `own` has their writes.
    static func removeLeftovers(beside own: String, say: (Message) -> Void) {
        let (parent, present) = (Files.temporaryFolder, reach(of: own))
        for name in (try? POSIXFileSystem().list(parent)) ?? [] where name.hasPrefix(prefix) {
            let path = parent + "/" + name
            // The folder of a running program is locked, and that of another user is not writable.
            guard path != own, isOwn(path), let lock = try? BackupFiles.lock(path) else { continue }
            let isIncluded = reach(of: path).map { present?.includes($0) == true } ?? false
            withExtendedLifetime(lock) { end(path, isStored: isIncluded, say: say) }
        }
    }

    private static func note(about folder: String) -> Message {
        "\(folder) may have writes that the backup's command has not stored, so it stays. Delete it, "
            ++ "or see what it has: \(run: .restore, ShellWord.quoted(folder), "--plan")"
    }

    private static func hasHistory(_ folder: String) -> Bool {
        guard let backup = try? BackupFolder(folder, in: POSIXFileSystem()) else { return true }
        return backup.newest != nil
    }

    private static func reach(of folder: String) -> Reach? {
        guard let status = BackupStatus(of: folder), case .zxid(let zxid)? = Moment(status.zxid)
        else { return nil }
        let identity = BackupFolder.ensemble(of: folder, in: POSIXFileSystem())
        return Reach(ensemble: identity ?? status.ensemble, zxid: zxid)
    }

    /// Whether this is a folder of this user.
    ///
    /// Another user could put links into theirs while it is removed.
    private static func isOwn(_ path: String) -> Bool {
        let status = FileStatus(path, followingLink: false)
        return status?.kind == .directory && status?.owner == OwnProcess.effectiveUser
    }
}
