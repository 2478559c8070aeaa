import AviaryJute
package import AviaryRecords

/// Writes a snapshot file with its seals, piece by piece.
///
/// The file gets its final name only when it is complete and synced, so a crash leaves the old or
/// the new state, and never a part. Apache ZooKeeper writes background snapshots under their final
/// names, and its next start has to skip the broken ones; here no start finds any, at the cost of
/// one rename. The temporary name does not begin with `snapshot.`, because Apache ZooKeeper would
/// treat a file like `snapshot.1f.tmp` as a snapshot.
package struct SnapshotFileWriter: ~Copyable, Sendable {
    /// The prefix in the names of unfinished files.
    static let unfinishedPrefix = "unfinished-snapshot."
    /// The size of the pieces in which the body is compressed and written.
    private static let bufferSize = 256 << 10
    /// How many bytes are written between two syncs.
    ///
    /// Then the last sync is short, and the log on the same disk never waits for a whole snapshot.
    /// Unsynced pages also count against the memory limit of a container.
    private static let syncInterval: Int64 = 4 << 20

    private let fileSystem: any FileSystem
    private let file: DataFile
    private let unfinishedPath: String
    private let handle: any FileHandle
    private var encoder: SnapshotEncoder
    private var buffer = JuteWriter()
    private var adler = Adler32()
    private var written: Int64 = 0
    private var synced: Int64 = 0

    /// Begins a snapshot that is named after `zxid`.
    package init(
        _ zxid: Zxid, in directory: String, of fileSystem: any FileSystem,
        compression: SnapshotCompression? = nil
    ) throws(StorageError) {
        self.fileSystem = fileSystem
        self.file = DataFile(.snapshot, zxid, in: directory, compression: compression)
        self.encoder = SnapshotEncoder(compression)
        self.unfinishedPath = directory + "/" + Self.unfinishedPrefix + zxid.hex
        self.handle = try fileSystem.open(unfinishedPath, .replace)
        buffer.writeBytes(SnapshotFormat.header)
    }

    /// Adds the next piece of the body: sessions, ACL table, znodes, end mark.
    package mutating func append(_ piece: RawSpan) throws(StorageError) {
        var start = 0
        while start < piece.byteCount {
            let room = max(Self.bufferSize - buffer.count, 1)
            let end = min(start + room, piece.byteCount)
            buffer.writeBytes(piece.extracting(start..<end))
            start = end
            if buffer.count >= Self.bufferSize { try flush() }
        }
    }

    /// Adds the next piece of the body.
    package mutating func append(_ piece: [UInt8]) throws(StorageError) {
        try append(piece.rawSpan)
    }

    /// Adds the trailer and renames the file; durable on return.
    package consuming func finish(_ trailer: SnapshotTrailer) throws(StorageError) -> DataFile {
        do throws(StorageError) {
            try seal()
            if let digest = trailer.digest {
                buffer.writeInt64(digest.zxid.rawValue)
                buffer.writeInt32(digest.version)
                buffer.writeInt64(Int64(bitPattern: digest.digest))
                try seal()
            }
            if let lastZxid = trailer.lastZxid {
                buffer.writeInt64(lastZxid.rawValue)
                try seal()
            }
            try flush()
            let end = encoder.finish()
            try handle.write(end.rawSpan, at: written)
            try handle.sync()
            try fileSystem.rename(unfinishedPath, to: file.path)
        } catch {
            try? fileSystem.remove(unfinishedPath)
            throw error
        }
        try fileSystem.syncDirectory(file.directory)
        return file
    }

    /// Gives up the snapshot and removes its file.
    package consuming func abandon() {
        // If the removal fails, the next start removes the file.
        try? fileSystem.remove(unfinishedPath)
    }

    private mutating func seal() throws(StorageError) {
        try flush()
        buffer.writeInt64(adler.long)
        buffer.writeBytes(SnapshotFormat.sealEnd)
    }

    private mutating func flush() throws(StorageError) {
        var sum = adler
        sum.update(buffer.bytes)
        adler = sum
        var encoder = SnapshotEncoder.plain
        swap(&encoder, &self.encoder)
        if let encoded = encoder.encode(buffer.bytes) {
            try handle.write(encoded.rawSpan, at: written)
            written += Int64(encoded.count)
        } else {
            try handle.write(buffer.bytes, at: written)
            written += Int64(buffer.count)
        }
        self.encoder = encoder
        buffer.removeAll()
        if written - synced >= Self.syncInterval {
            try handle.sync()
            synced = written
        }
    }
}

extension DataDirectories {
    /// Removes unfinished snapshots.
    ///
    /// No snapshot may be in progress.
    func removeUnfinished(in fileSystem: any FileSystem) throws(StorageError) {
        for name in try fileSystem.list(snapshots)
        where name.hasPrefix(SnapshotFileWriter.unfinishedPrefix) {
            try fileSystem.remove(snapshots + "/" + name)
        }
    }
}
