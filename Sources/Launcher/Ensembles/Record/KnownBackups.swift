// Where the backups of ensembles are, so that the doctor can tell whether one runs.

internal import ServerHosts
package import Storage

/// A file with the folders of backups, one a line.
private struct BackupList {
    /// Folders before the last ones are forgotten.
    private static let countMax = 1000

    let path: String

    var folders: [String] {
        let bytes = (try? AtomicFile.read(path, in: POSIXFileSystem())) ?? nil
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n").map(String.init)
    }

    /// Puts a folder at the end of the list.
    func add(_ folder: String) throws(StorageError) {
        let folders = folders
        guard !folder.contains("\n"), folders.last != folder else { return }
        let kept = folders.filter { $0 != folder }.suffix(BackupList.countMax - 1)
        try LauncherFile.write((kept + [folder]).map { $0 + "\n" }.joined(), to: path)
    }
}

extension EnsembleFolder {
    private var list: BackupList { BackupList(path: path + "/backups") }

    /// The folders of all backups that were begun on this machine, the last one at the end.
    package var backups: [String] { list.folders }

    /// Remembers the folder of a backup.
    package func noteBackup(in folder: String) throws(StorageError) {
        if !isGone { try list.add(folder) }
    }
}

extension EnsembleHome {
    // This name is free: names of ensembles never begin with a dot.
    private var list: BackupList { BackupList(path: path + "/.backups") }

    /// The folders of backups whose ensembles this launcher has not started.
    package var backups: [String] { list.folders }

    /// Remembers the folder of a backup.
    package func noteBackup(in folder: String) throws(StorageError) {
        try LauncherFile.makeDirectory(path, in: POSIXFileSystem())
        try list.add(folder)
    }
}
