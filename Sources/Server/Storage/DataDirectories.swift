/// The directories with a server's history.
package struct DataDirectories: Equatable, Sendable {
    /// The directory of `dataDir`, which holds `myid`.
    package let data: String
    /// The directory of `dataLogDir`, often the same as `data`.
    package let dataLog: String

    /// Makes the directories of a configuration; by default the log is in `data`.
    package init(data: String, dataLog: String? = nil) {
        self.data = data
        self.dataLog = dataLog ?? data
    }

    /// The directory of the snapshots and epoch files.
    package var snapshots: String { data + "/version-2" }
    /// The directory of the logs.
    package var logs: String { dataLog + "/version-2" }
    /// The path of a file that allows an empty directory to become a new database.
    package var initializeMarker: String { dataLog + "/initialize" }

    /// Makes missing directories, locks them for this process, and then prepares them.
    package func prepareAlone(
        in fileSystem: any FileSystem, isCreating: Bool = true
    ) throws(StorageError) -> DirectoryLock {
        try make(in: fileSystem, isCreating: isCreating)
        let lock = try DirectoryLock(self)
        try prepare(in: fileSystem, isCreating: isCreating)
        return lock
    }

    /// Makes missing directories, removes unfinished snapshots, makes the rest durable, and rejects
    /// files in the wrong directory.
    ///
    /// Call this once, before anything else uses the directories. If `dataLogDir` was changed
    /// without moving the logs, a start would ignore them without a message, and lose acknowledged
    /// writes.
    package func prepare(
        in fileSystem: any FileSystem, isCreating: Bool = true
    ) throws(StorageError) {
        try make(in: fileSystem, isCreating: isCreating)
        try removeUnfinished(in: fileSystem)
        try settle(in: fileSystem)
        guard snapshots != logs else { return }
        let strays =
            try DataFile.list(.snapshot, in: logs, of: fileSystem)
            + DataFile.list(.log, in: snapshots, of: fileSystem)
        guard let stray = strays.first else { return }
        let home = stray.kind == .log ? logs : snapshots
        throw StorageError(
            .refused, "is in the wrong directory: dataDir and dataLogDir differ", path: stray.path,
            advice: "move all \(stray.kind.rawValue) files to \(home)")
    }

    private func make(in fileSystem: any FileSystem, isCreating: Bool) throws(StorageError) {
        for directory in [snapshots, logs] {
            guard try fileSystem.exists(directory) || isCreating else {
                throw StorageError(
                    .notFound, "is missing, and datadir.autocreate is off", path: directory,
                    advice: "create it; or remove ZOO_DATADIR_AUTOCREATE_DISABLE from the "
                        + "environment and datadir.autocreate=false from zoo.cfg")
            }
            try fileSystem.makePrivateDirectory(directory)
        }
    }
}
