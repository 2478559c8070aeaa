// Where the backups of ensembles are, so that the doctor can tell whether one runs.

import ServerHosts
import Storage
import SystemCalls

/// The machine whose supervisor keeps the backup of the spec; the backup's folder has the same in a file.
package struct BackupSite: Codable, Equatable, Sendable {
    package let host: String
    /// The ensemble's folder there.
    let launcher: String
    /// Nil if only a command keeps the backup.
    package let folder: String?
    /// When that backup first had all writes, in milliseconds since 1970.
    package let since: Int64

    func isKept(from own: EnsembleFolder) -> Bool {
        host == OwnProcess.hostName && launcher == own.path
    }

    private static func marked(in backup: String) throws -> BackupSite? {
        JSONFile.value(try LauncherFile.text(backup + "/site.json"))
    }

    /// Records that this machine has the backup now, and that it is complete at `time`.
    package static func claim(_ backup: String?, for own: EnsembleFolder, at time: Int64) throws {
        let old = try own.state.backupSite
        if let old, old.isKept(from: own), old.folder == backup,
            try backup.map(marked) ?? old == old
        {
            return
        }
        let new = BackupSite(
            host: OwnProcess.hostName, launcher: own.path, folder: backup,
            since: max(time, (old?.since ?? 0) + 1))
        if let backup { try LauncherFile.write(JSONFile.text(new), to: backup + "/site.json") }
        try own.store.update { $0.backupSite = new }
    }

    /// Whether this backup has taken the place of another, which has all writes up to `end`.
    package func supersedes(_ backup: String, ending end: Int64) throws -> Bool {
        try Self.marked(in: backup)?.since ?? end < since
    }
}

extension [String] {
    /// Makes a folder the last of at most 1000 in a file with one a line.
    package mutating func moveToEnd(_ folder: String) {
        if !folder.contains("\n") { self = filter { $0 != folder }.suffix(999) + [folder] }
    }
}

extension EnsembleHome {
    // This name is free: names of ensembles never begin with a dot.
    private var backupsPath: String { path + "/.backups" }

    /// Returns the folders of backups whose ensembles this launcher has not started.
    package func backups() throws -> [String] {
        (try LauncherFile.text(backupsPath) ?? "").split(separator: "\n").map(String.init)
    }

    /// Remembers the folder of a backup.
    package func noteBackup(in folder: String) throws {
        var all = try backups()
        all.moveToEnd(folder)
        try LauncherFile.makeDirectory(path, in: POSIXFileSystem())
        try LauncherFile.write(all.joined(separator: "\n") + "\n", to: backupsPath)
    }
}
