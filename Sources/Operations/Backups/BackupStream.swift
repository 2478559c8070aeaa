internal import DataHistory
internal import Ensembles
package import Storage

/// A backup as one endless tar: a snapshot, and then logs of a moment each.
///
/// What has been unpacked of it is the folder of a backup.
package struct BackupStream {
    private static let pieceSize = 1 << 20
    private static let logSizeMax = 4 << 20

    /// Damage that ends the stream of a part.
    package struct Damage: Sendable {
        /// The data directory of the part.
        package let part: String
        /// What is wrong with its log.
        package let error: StorageError
    }

    /// A snapshot that is being sent.
    private struct Sending {
        let file: any FileHandle
        let size: Int64
        var offset: Int64 = 0
    }

    private let path: String
    private let fileSystem: any FileSystem
    /// Where an earlier stream has ended; nil if there was none.
    private let former: KeepRule.Position?
    /// The number of the present part; 0 before the first.
    private var number = 0
    private var snapshot: Sending?
    private var log: LogFollower?
    /// Why the log cannot be read any further; nil if it can.
    ///
    /// What the ensemble has after the damage comes with the next part.
    package private(set) var damage: Damage?
    private var clients = ClientStream()
    /// The ensemble's record as it was sent last.
    private var record: [UInt8]?

    /// Where the stream goes on; nil before the first snapshot.
    package var position: KeepRule.Position? {
        log.map { KeepRule.Position(part: place(number), zxid: $0.last) }
    }

    /// Begins a stream of the backup in the folder at `path`.
    ///
    /// Together with an earlier stream that has ended at `former`, it leaves out nothing.
    package init(
        _ path: String, in fileSystem: any FileSystem, after former: KeepRule.Position? = nil
    ) {
        self.path = path
        self.fileSystem = fileSystem
        self.former = former
    }

    /// Returns the next bytes; none if the backup has nothing new.
    ///
    /// `now` is the time in milliseconds since 1970.
    package mutating func next(now: Int64) throws(StorageError) -> [UInt8] {
        if var sending = snapshot {
            let piece = try sending.file.read(
                at: sending.offset,
                count: Int(min(Int64(BackupStream.pieceSize), sending.size - sending.offset)))
            sending.offset += Int64(piece.count)
            guard !piece.isEmpty || sending.size == sending.offset else {
                throw StorageError(.damaged, "has become shorter", path: sending.file.path)
            }
            guard sending.offset == sending.size else {
                snapshot = sending
                return piece
            }
            snapshot = nil
            return piece + TarHeader.padding(after: sending.size)
        }
        let name = SharedRecord.fileName
        if log != nil,
            let new = try? AtomicFile.read("\(path)/\(name)", in: fileSystem, sizeMax: 64 << 20),
            new != record
        {
            record = new
            return entry(name, new, now)
        }
        if var follower = log, damage == nil {
            let entries: [LogEntry]
            do throws(StorageError) {
                entries = try follower.next(bytesMax: BackupStream.logSizeMax)
            } catch {
                guard error.code == .damaged else { throw error }
                damage = Damage(part: place(number), error: error)
                return try beginPart(now)
            }
            log = follower
            if let first = entries.first {
                return file("version-2/log.\(first.zxid.hex)", LogImage.make(entries), now)
            }
            // No moment needs these records, so an error is no reason to end the stream.
            if let (name, content) = try? clients.next(
                of: place(number), in: fileSystem, now: now)
            {
                return file(name, content, now)
            }
        }
        return try beginPart(now)
    }

    /// Begins the next part that has anything; returns nothing if there is none.
    ///
    /// The stream begins with the newest snapshot that leaves no gap after the former one. Each later
    /// part is sent from its beginning, because a slow reader may be far behind.
    private mutating func beginPart(_ now: Int64) throws(StorageError) -> [UInt8] {
        let parts = try BackupFolder.numbers(in: path, of: fileSystem)
        if number == 0 {
            if let former, let part = parts.first(where: { place($0) == former.part }),
                let file = try snapshots(part).last(where: { $0.zxid <= former.zxid })
            {
                return try begin(part, file, now)
            }
            guard let newest = parts.last, let file = try snapshots(newest).last else { return [] }
            return try begin(newest, file, now)
        }
        for part in parts where part > number {
            // A part that never was in step has no beginning.
            guard let file = try snapshots(part).first else { continue }
            return try begin(part, file, now)
        }
        return []
    }

    private func place(_ part: Int) -> String { BackupFolder.place(part, in: path) }

    /// Returns the snapshots of a part; none before the part has begun.
    private func snapshots(_ part: Int) throws(StorageError) -> [DataFile] {
        guard try BackupFolder.since(place(part), in: fileSystem) != nil else { return [] }
        return try DataPlace(DataDirectories(data: place(part)), in: fileSystem).snapshots
    }

    private mutating func begin(
        _ part: Int, _ file: DataFile, _ now: Int64
    ) throws(StorageError) -> [UInt8] {
        guard let since = try BackupFolder.since(place(part), in: fileSystem) else { return [] }
        let handle = try fileSystem.open(file.path, .read)
        let size = try handle.size()
        let end = try completeUntil().map { Array("\(HistoryText.time($0))\n".utf8) }
            .map { self.file("until", $0, now) }
        number = part
        clients = ClientStream()
        snapshot = Sending(file: handle, size: size)
        damage = nil
        log = LogFollower(
            after: file.zxid, in: file.directory, of: fileSystem)
        let written = FileChange.nanoseconds(file.path).map { $0 / 1_000_000 } ?? now
        let beginning = BackupFolder.Beginning(
            time: max(since.time, written), zxid: max(since.zxid, file.zxid))
        // With the identity, a restore recognizes the backup of another ensemble.
        let identity = BackupFolder.ensemble(of: path, in: fileSystem).map {
            entry(BackupFolder.ensembleFile, Array("\($0)\n".utf8), now)
        }
        var bytes = (end ?? []) + (identity ?? [])
        bytes += self.file("since", Array(beginning.text.utf8), now)
        return bytes
            + TarHeader.make(name: name("version-2/\(file.name)"), size: size, time: now / 1000)
    }

    /// Returns the time up to which the present part is complete; nil if it is damaged or has no such time.
    ///
    /// The stream leaves out damaged records, so a restore cannot see the damage. Without this time, a
    /// restore refuses the moments between the last transaction and the next part.
    private func completeUntil() throws(StorageError) -> Int64? {
        guard number > 0, damage == nil else { return nil }
        let folder = try BackupFolder(path, in: fileSystem)
        let parts = folder.parts.drop { $0.number < number }
        guard let part = parts.first, part.number == number, let next = parts.dropFirst().first
        else { return nil }
        return try folder.gap(between: part, next).isDamaged ? nil : part.until
    }

    private func name(_ file: String) -> String {
        BackupFolder.place(number, in: "").dropFirst() + "/" + file
    }

    private func file(_ file: String, _ content: [UInt8], _ now: Int64) -> [UInt8] {
        entry(name(file), content, now)
    }

    private func entry(_ name: String, _ content: [UInt8], _ now: Int64) -> [UInt8] {
        let size = Int64(content.count)
        return TarHeader.make(name: name, size: size, time: now / 1000) + content
            + TarHeader.padding(after: size)
    }
}
