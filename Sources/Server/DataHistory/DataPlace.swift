// The files of one server, as a user names them.

package import AviaryRecords
package import Storage

/// The logs and snapshots that a verb reads.
package struct DataPlace {
    /// The logs, oldest first.
    package var logs: [DataFile]
    /// The snapshots, oldest first.
    package var snapshots: [DataFile]
    /// Transactions that the server has logged, from its `KnownZxids`.
    ///
    /// They are read before the files are listed, because a running server adds to both.
    package private(set) var known: [Zxid] = []
    /// Where the files are.
    package let fileSystem: any FileSystem
    /// The folders or the file that were read, for messages.
    package let name: String
    /// Whether the user has named one file, which can have any name.
    private var isOneFile = false

    /// Lists the files of these directories.
    package init(
        _ directories: DataDirectories, in fileSystem: any FileSystem
    ) throws(StorageError) {
        self.fileSystem = fileSystem
        known = try KnownZxids(beside: directories.snapshots, in: fileSystem).read()
        logs = try DataPlace.list(.log, directories.logs, fileSystem)
        snapshots = try DataPlace.list(.snapshot, directories.snapshots, fileSystem)
        let isSame = directories.snapshots == directories.logs
        name = directories.snapshots + (isSame ? "" : " and \(directories.logs)")
    }

    /// Takes the one file at `path`, which `fileSystem` shows as `file`.
    init(only file: DataFile, at path: String, in fileSystem: any FileSystem) {
        self.fileSystem = fileSystem
        logs = file.kind == .log ? [file] : []
        snapshots = file.kind == .snapshot ? [file] : []
        name = path
        isOneFile = true
    }

    /// Finds the files at a path: a data directory, its folder version-2, one log or snapshot, or the
    /// newest part of a backup.
    ///
    /// - Throws: an error if there is neither a log nor a snapshot.
    package init(at path: String, in fileSystem: any FileSystem) throws(StorageError) {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        guard try fileSystem.exists(path) else {
            throw StorageError(.notFound, "does not exist", path: path)
        }
        if try !DataPlace.isDirectory(path, fileSystem) {
            guard let place = try DataPlace(file: path, in: fileSystem) else {
                throw StorageError(
                    .notFound,
                    "is no log or snapshot of ZooKeeper, and no configuration with a dataDir",
                    path: path)
            }
            self = place
        } else {
            self = try DataPlace(directory: path, in: fileSystem)
        }
    }

    private init(directory path: String, in fileSystem: any FileSystem) throws(StorageError) {
        self.fileSystem = fileSystem
        name = path
        (logs, snapshots) = ([], [])
        for directory in [path, path + "/version-2"] {
            known += try KnownZxids(beside: directory, in: fileSystem).read()
            logs += try DataPlace.list(.log, directory, fileSystem)
            snapshots += try DataPlace.list(.snapshot, directory, fileSystem)
        }
        if logs.isEmpty || snapshots.isEmpty,
            let other = try FormerHistory.otherFolder(of: path, in: fileSystem)
        {
            // Without its logs, the history would be that of a much earlier moment.
            guard try fileSystem.exists(other) else {
                throw StorageError(
                    .notFound,
                    "is only a half of a history, and the other half is not in \(other). Copy the "
                        + "files of both halves into one folder, and name that", path: path)
            }
            known += try KnownZxids(beside: other, in: fileSystem).read()
            if logs.isEmpty { logs = try DataPlace.list(.log, other, fileSystem) }
            if snapshots.isEmpty { snapshots = try DataPlace.list(.snapshot, other, fileSystem) }
        }
        guard logs.isEmpty, snapshots.isEmpty else { return }
        // Each part has a history of its own, and the newest one is that of the ensemble.
        guard let newest = try BackupFolder(path, in: fileSystem).newest else {
            throw StorageError(
                .notFound, "holds neither logs nor snapshots of ZooKeeper", path: path)
        }
        (logs, snapshots) = (newest.place.logs, newest.place.snapshots)
    }

    /// Returns whether the files show that transactions between these two are missing in the logs.
    func hasGap(between last: Zxid, and next: Zxid) -> Bool {
        guard next != last.next else { return false }
        return !next.follows(last) || known.contains { last < $0 && $0 < next && !$0.isEpochStart }
    }

    /// Returns the path of a file as the user knows it.
    package func path(of file: DataFile) -> String { isOneFile ? name : file.path }

    /// The identity of the ensemble that has written the files; nil if no file beside them names it.
    package var ensemble: String? {
        guard let folder = (snapshots.first ?? logs.first)?.directory else { return nil }
        let name = folder.split(separator: "/").last ?? ""
        let isFormer = FormerHistory.Label(path: folder) != nil
        guard name == "version-2" || name.hasPrefix("before-restore-") || isFormer else {
            return nil
        }
        let parent = String(folder.dropLast(name.count)) + (isFormer ? ".." : ".")
        return (try? DataIdentity.read(in: parent, of: fileSystem))?.ensemble
    }

    private static func isDirectory(
        _ path: String, _ fileSystem: any FileSystem
    ) throws(StorageError) -> Bool {
        do throws(StorageError) {
            _ = try fileSystem.list(path)
            return true
        } catch  where error.code == .notFound {
            return false
        }
    }

    /// Returns the files of a kind; none if there is no such directory.
    private static func list(
        _ kind: DataFile.Kind, _ directory: String, _ fileSystem: any FileSystem
    ) throws(StorageError) -> [DataFile] {
        do throws(StorageError) {
            return try DataFile.list(kind, in: directory, of: fileSystem)
        } catch  where error.code == .notFound {
            return []
        }
    }
}
