import AviaryRecords

/// Removes history that no start needs any more.
package enum Purge {
    /// The least number of snapshots to keep.
    package static let keptCountMin = 3

    /// Keeps the newest `keptCount` complete snapshots and the logs that they need, and returns the
    /// removed paths.
    ///
    /// Like Apache ZooKeeper, it also removes logs and snapshots without a valid number in their
    /// names.
    package static func run(
        _ directories: DataDirectories, keeping keptCount: Int, in fileSystem: any FileSystem
    ) throws(StorageError) -> [String] {
        let snapshots = try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
        var oldestKept: Zxid?
        var found = 0
        for file in snapshots.reversed() where found < max(keptCount, keptCountMin) {
            guard try SnapshotProbe.isPlausible(file, in: fileSystem) else { continue }
            oldestKept = file.zxid
            found += 1
        }
        guard let oldestKept else { return [] }
        return try run(directories, before: oldestKept, in: fileSystem)
    }

    /// Removes the history before a snapshot, and returns the removed paths.
    ///
    /// `isTight`: also the log that ends with the snapshot goes, which Apache ZooKeeper would keep.
    static func run(
        _ directories: DataDirectories, before oldestKept: Zxid, isTight: Bool = false,
        in fileSystem: any FileSystem
    ) throws(StorageError) -> [String] {
        let snapshots = try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
        var removed = try unnumbered(.snapshot, in: directories.snapshots, of: fileSystem)
        for file in snapshots where file.zxid < oldestKept { removed.append(file.path) }
        // Remove the snapshots before the logs: no snapshot may be left without the log that it
        // needs.
        try remove(removed, from: directories.snapshots, fileSystem)

        let logs = try DataFile.list(.log, in: directories.logs, of: fileSystem)
        // A log is named after its first transaction, so the log before may hold the next one.
        let firstKept =
            logs.lastIndex { $0.zxid <= (isTight ? oldestKept.next : oldestKept) }
            ?? logs.startIndex
        var removedLogs = try unnumbered(.log, in: directories.logs, of: fileSystem)
        removedLogs += logs[..<firstKept].map(\.path)
        try remove(removedLogs, from: directories.logs, fileSystem)
        return removed + removedLogs
    }

    private static func unnumbered(
        _ kind: DataFile.Kind, in directory: String, of fileSystem: any FileSystem
    ) throws(StorageError) -> [String] {
        var paths: [String] = []
        for name in try fileSystem.list(directory)
        where name.hasPrefix(kind.rawValue + ".")
            && DataFile(kind, named: name, in: directory) == nil
        {
            paths.append(directory + "/" + name)
        }
        return paths
    }

    private static func remove(
        _ paths: [String], from directory: String, _ fileSystem: any FileSystem
    ) throws(StorageError) {
        guard !paths.isEmpty else { return }
        for path in paths {
            do throws(StorageError) {
                try fileSystem.remove(path)
            } catch  where error.code == .notFound {
                // Another process has removed the file.
            }
        }
        try fileSystem.syncDirectory(directory)
    }
}
