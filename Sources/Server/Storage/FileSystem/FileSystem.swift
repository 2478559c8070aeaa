import AviaryJute

/// The file system as the storage uses it.
///
/// The simulator can replace it.
///
/// The real implementation is `POSIXFileSystem`. The simulator's file system loses all data that
/// was not synced. Nothing is durable before its sync: `FileHandle.sync` makes the bytes and the
/// size of a file durable, and `syncDirectory` a new, renamed or removed name.
///
/// All calls block. Names are not normalised, so a caller must always spell a path in the same way.
package protocol FileSystem: AnyObject, Sendable {
    /// Returns the names in a directory, sorted, so that nothing depends on the order on the disk.
    func list(_ directory: String) throws(StorageError) -> [String]
    /// Returns whether the file or directory exists.
    func exists(_ path: String) throws(StorageError) -> Bool
    /// Returns the size of a file in bytes.
    func size(of path: String) throws(StorageError) -> Int64
    /// Opens a file.
    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle
    /// Renames a file within its directory, and replaces any file with the new name.
    func rename(_ path: String, to newPath: String) throws(StorageError)
    /// Removes a file.
    func remove(_ path: String) throws(StorageError)
    /// Gives a file a second name, or else makes a copy under that name; the name must be free.
    func link(_ path: String, to newPath: String) throws(StorageError)
    /// Removes an empty directory.
    func removeDirectory(_ path: String) throws(StorageError)
    /// Makes a directory and its missing parents; does nothing if it exists.
    func makeDirectory(_ path: String) throws(StorageError)
    /// Does the same for a directory with data, which other users must not read.
    func makePrivateDirectory(_ path: String) throws(StorageError)
    /// Makes the names in a directory durable.
    func syncDirectory(_ path: String) throws(StorageError)
    /// Returns how many more bytes fit on the disk of `path`.
    func freeSpace(at path: String) throws(StorageError) -> Int64
}

extension FileSystem {
    /// Does what `makeDirectory` does; only the real file system has users.
    package func makePrivateDirectory(_ path: String) throws(StorageError) {
        try makeDirectory(path)
    }

    /// Makes a copy.
    package func link(_ path: String, to newPath: String) throws(StorageError) {
        try copy(0..<size(of: path), of: path, to: newPath)
    }

    /// Refuses: only a server removes directories in this way.
    package func removeDirectory(_ path: String) throws(StorageError) {
        throw StorageError(.refused, "cannot be removed from here", path: path)
    }

    /// Writes a header and a part of one file into a new one, and syncs its content.
    func copy(
        _ bytes: Range<Int64>, of path: String, to newPath: String, after header: [UInt8] = []
    ) throws(StorageError) {
        let (source, target) = (try open(path, .read), try open(newPath, .replace))
        var (piece, size): ([UInt8], Int64) = (header, 0)
        for offset in stride(from: bytes.lowerBound, to: bytes.upperBound, by: 1 << 20) {
            piece += try source.read(
                at: offset, count: Int(min(1 << 20, bytes.upperBound - offset)))
            try target.write(piece.rawSpan, at: size)
            (piece, size) = ([], size + Int64(piece.count))
        }
        try target.sync()
    }
}

/// The way to open a file.
package enum OpenMode: Sendable {
    /// Opens an existing file for reading.
    case read
    /// Opens an existing file for reading and writing.
    case update
    /// Opens a file for reading and writing; creates it, or empties an existing one.
    case replace
    /// Opens a file for reading and writing; creates it, so that only its owner can read it.
    case privately
}

/// An open file, which is closed when its last reference is released.
package protocol FileHandle: AnyObject, Sendable {
    /// The path that the file was opened with.
    var path: String { get }
    /// Returns the size of the file in bytes.
    func size() throws(StorageError) -> Int64
    /// Returns up to `count` bytes from `offset`; fewer only at the end of the file.
    func read(at offset: Int64, count: Int) throws(StorageError) -> [UInt8]
    /// Writes all bytes at `offset`; a gap after the end of the file is filled with zeros.
    func write(_ bytes: RawSpan, at offset: Int64) throws(StorageError)
    /// Returns when all written bytes and the size of the file would survive a loss of power.
    ///
    /// After an error nothing is certain, and another try does not help: the system may have
    /// dropped the bytes that it could not write.
    func sync() throws(StorageError)
    /// Cuts or extends the file to `size` bytes.
    func truncate(to size: Int64) throws(StorageError)
    /// Drops synced bytes from the page cache, so that the next read gets them from the disk.
    func forget(_ bytes: Range<Int64>)
}

extension FileHandle {
    package func forget(_ bytes: Range<Int64>) {}
}
