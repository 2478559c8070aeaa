import AviaryMutants

// A process can end while its machine keeps running. The next one then sees the page cache and not
// the disk: bytes and names that were never synced, and the bytes of a sync that has failed.

extension DataDirectories {
    /// Makes what this process reads equal to what would survive a loss of power.
    ///
    /// Of all files, only a log is read although its last sync may have failed. The others get their
    /// names after their sync.
    func settle(in fileSystem: any FileSystem) throws(StorageError) {
        for log in try DataFile.list(.log, in: logs, of: fileSystem).reversed() {
            let file = try fileSystem.open(log.path, .read)
            try file.sync()
            // Linux marks the pages of a failed sync as clean, so no later sync writes them.
            if !Mutant.pageCacheTrusted.isOn { file.forget(0..<Int64.max) }
            // The log that was written last can have a lower name than one without records.
            var reader = try LogFileReader(log, in: fileSystem)
            if reader.header == .sound, case .record = try reader.next() { break }
        }
        guard !Mutant.unsyncedNamesTrusted.isOn else { return }
        for directory in Set([data, dataLog, snapshots, logs]).sorted() {
            try fileSystem.syncDirectory(directory)
        }
    }
}
