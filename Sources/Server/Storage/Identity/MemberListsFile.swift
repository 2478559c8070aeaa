// The file with the fixed member lists that count after a restart. `Quorum` writes and reads its lines.

/// The file `memberLists`, beside the snapshots.
package struct MemberListsFile {
    private let path: String
    private let fileSystem: any FileSystem

    package init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        (self.path, self.fileSystem) = (directories.snapshots + "/memberLists", fileSystem)
    }

    /// Returns the content; empty if there is no such file.
    package func read() throws(StorageError) -> [UInt8] {
        try AtomicFile.read(path, in: fileSystem) ?? []
    }

    /// Replaces the file; durable on return.
    package func write(_ text: [UInt8]) throws(StorageError) {
        try AtomicFile.write(text, to: path, in: fileSystem)
    }
}
