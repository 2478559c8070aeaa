import AviaryJute
package import AviaryRecords

/// A transaction that this server has seen committed.
///
/// A log does not show where its committed part ends. With this file, a server that has restarted can
/// still tell a leader with another history from one that only lacks its uncommitted end.
///
/// The file is never synced. It may be old or missing, and the server then knows less.
package struct CommitMark: Sendable {
    private static let size = 17

    package let path: String
    private let fileSystem: any FileSystem

    package init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        self.path = directories.snapshots + "/committedZxid"
        self.fileSystem = fileSystem
    }

    /// Returns the content of the file: 16 hexadecimal digits, and the end of the line.
    package static func content(_ zxid: Zxid) -> [UInt8] { KnownZxids.line(zxid) }

    /// Returns the transaction; zero if none is known.
    package func read() throws(StorageError) -> Zxid {
        guard let bytes = try AtomicFile.read(path, in: fileSystem),
            bytes.count == CommitMark.size,
            let number = Int64(String(decoding: bytes.dropLast(), as: UTF8.self), radix: 16)
        else { return .zero }
        return Zxid(number)
    }

    /// Replaces the transaction, if the disk allows it.
    package func write(_ zxid: Zxid) {
        let file = (try? fileSystem.open(path, .update)) ?? (try? fileSystem.open(path, .replace))
        let content = CommitMark.content(zxid)
        try? file?.write(content.rawSpan, at: 0)
    }

    /// Removes the file, because another history begins; the caller syncs the directory.
    func remove() throws(StorageError) {
        if try fileSystem.exists(path) { try fileSystem.remove(path) }
    }
}
