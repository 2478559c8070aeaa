import AviaryRecords

extension Recovery {
    /// Returns why a stopped server cannot start from the snapshots in a folder; nil if it can, or if
    /// there is none.
    ///
    /// Only the ends of the files are read, so a damaged middle is not found.
    package static func problem(
        ofSnapshotsIn folder: String, of fileSystem: any FileSystem
    ) -> StorageError? {
        do throws(StorageError) {
            guard try fileSystem.exists(folder) else { return nil }
            let files = try DataFile.list(.snapshot, in: folder, of: fileSystem)
            for file in files where try SnapshotProbe.isPlausible(file, in: fileSystem) {
                return nil
            }
            // The first snapshot of a new server holds no data.
            guard let newest = files.last, newest.zxid > .zero else { return nil }
            return StorageError(.damaged, "is not a complete snapshot", path: newest.path)
        } catch { return error }
    }
}
