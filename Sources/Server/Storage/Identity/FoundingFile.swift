package import AviaryRecords

/// The file with the `Founding` of a history.
///
/// It lies beside the snapshots, so that it is copied and deleted with them.
package struct FoundingFile {
    private let directories: DataDirectories
    private let fileSystem: any FileSystem
    private var path: String { directories.snapshots + "/founding" }

    package init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        (self.directories, self.fileSystem) = (directories, fileSystem)
    }

    /// Returns the founding for a server that starts, and writes the file if there is none.
    ///
    /// `places` are its directories, before this start has written their identities.
    package func open(_ places: [IdentityCheck.Place]) throws(StorageError) -> Founding {
        let hasHistory = places.contains(where: \.hasHistory)
        if hasHistory, let bytes = try AtomicFile.read(path, in: fileSystem) {
            if let founding = Founding(bytes) { return founding }
            throw StorageError(
                .damaged, "does not name the founding of the ensemble", path: path,
                advice: "copy this file from another server of the ensemble")
        }
        var isUnnumbered = places.contains { $0.identity != nil }
        if hasHistory, !isUnnumbered { isUnnumbered = try wasStandalone() }
        let founding = isUnnumbered ? Founding.unnumbered : .unknown
        try write(founding)
        return founding
    }

    /// Replaces the file; durable on return.
    package func write(_ founding: Founding) throws(StorageError) {
        try AtomicFile.write(Array((founding.text + "\n").utf8), to: path, in: fileSystem)
    }

    /// Returns whether the log has never seen a leader's epoch.
    private func wasStandalone() throws(StorageError) -> Bool {
        if try fileSystem.exists(directories.snapshots + "/currentEpoch") { return false }
        let logs = try fileSystem.list(directories.logs).filter { $0.hasPrefix("log.") }
        return !logs.isEmpty && logs.allSatisfy { UInt32($0.dropFirst(4), radix: 16) != nil }
    }
}
