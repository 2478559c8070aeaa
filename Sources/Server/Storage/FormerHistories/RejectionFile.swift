import AviaryRecords

/// Says that the other servers have another history or tree than these files.
///
/// While the file exists, the server serves no client and does not lead, also after a restart. It goes when the
/// leader's snapshot has replaced the history. Its text is the name of the folder for the former files.
package struct RejectionFile: Sendable {
    package let path: String
    private let fileSystem: any FileSystem

    package init(beside snapshots: String, in fileSystem: any FileSystem) {
        self.path = snapshots + "/rejectedHistory"
        self.fileSystem = fileSystem
    }

    /// Returns the label for the former files; nil if the history is not rejected.
    package func read() throws(StorageError) -> FormerHistory.Label? {
        guard let bytes = try AtomicFile.read(path, in: fileSystem) else { return nil }
        let label = FormerHistory.Label(path: String(decoding: bytes.dropLast(), as: UTF8.self))
        return label ?? FormerHistory.Label(.differing, .zero)
    }

    /// Rejects the history; durable on return.
    package func write(_ label: FormerHistory.Label) throws(StorageError) {
        try AtomicFile.write(Array((label.name + "\n").utf8), to: path, in: fileSystem)
    }

    /// Removes the file; durable on return.
    package func remove() throws(StorageError) { try AtomicFile.remove(path, in: fileSystem) }
}
