import AviaryJute
package import AviaryRecords

/// The marks of a history's epochs, which a start cannot find in the log after the snapshot.
///
/// The server writes the file for each snapshot. Without it, the server only knows less.
package struct EpochMarksFile: Sendable {
    /// The marks, in a form that only the quorum reads.
    package struct Content: Equatable, Sendable {
        /// The latest snapshot that the marks describe.
        ///
        /// A later snapshot comes from a program that does not keep this file, and may have any history.
        package let snapshot: Zxid
        package let marks: [UInt8]

        package init(snapshot: Zxid, marks: [UInt8]) {
            (self.snapshot, self.marks) = (snapshot, marks)
        }
    }

    package let path: String
    private let fileSystem: any FileSystem

    package init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        self.path = directories.snapshots + "/epochMarks"
        self.fileSystem = fileSystem
    }

    /// Returns the content; nil if the file is missing or has a wrong checksum.
    package func read() throws(StorageError) -> Content? {
        guard let bytes = try AtomicFile.read(path, in: fileSystem) else { return nil }
        var reader = JuteReader(bytes.rawSpan)
        guard let snapshot = try? reader.readInt64() else { return nil }
        let content = Content(
            snapshot: Zxid(snapshot), marks: Array(bytes.dropFirst(8).dropLast(4)))
        return EpochMarksFile.encode(content) == bytes ? content : nil
    }

    /// Replaces the content; durable on return.
    package func write(_ content: Content) throws(StorageError) {
        try AtomicFile.write(EpochMarksFile.encode(content), to: path, in: fileSystem)
    }

    /// Removes the file; durable on return.
    package func remove() throws(StorageError) { try AtomicFile.remove(path, in: fileSystem) }

    private static func encode(_ content: Content) -> [UInt8] {
        var writer = JuteWriter(capacity: content.marks.count + 12)
        writer.writeInt64(content.snapshot.rawValue)
        writer.writeBytes(content.marks)
        let checked = writer.copyBytes()
        writer.writeInt32(Int32(bitPattern: Adler32.checksum(checked.rawSpan)))
        return writer.copyBytes()
    }
}
