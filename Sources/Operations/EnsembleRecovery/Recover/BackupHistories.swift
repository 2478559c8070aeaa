import AviaryRecords
import DataHistory
import Formats
import Messages
import Salvage
import Storage

/// Finds out whether a backup has followed several ensembles, such as a lost one and an empty new one.
///
/// A backup need not know the identity of its ensemble, so the data decides.
enum BackupHistories {
    /// Counts the znodes that clients have created, and finds the oldest.
    private struct Census: SnapshotSink {
        var count = 0
        var oldest = Int64.max

        mutating func receivedSession(_ session: SessionID, timeout: Int32) {}
        mutating func receivedACL(_ list: [ACL], index: Int64) {}
        mutating func receivedEnd() {}

        mutating func receivedZnode(
            path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
        ) {
            guard stat.ctime > 0 else { return }
            count += 1
            oldest = min(oldest, stat.ctime)
        }
    }

    /// Refuses a backup with several histories, and lists them; accepts a path that is no backup.
    static func requireOne(
        in path: String, of fileSystem: any FileSystem, option: String = "--also "
    ) throws {
        let folder = try BackupFolder(path, in: fileSystem)
        let parts = folder.parts.filter { !$0.place.snapshots.isEmpty }
        var ends: [BackupFolder.Part] = []
        for (part, next) in zip(parts, parts.dropFirst()) {
            if try !isContinued(part, by: next, in: folder) { ends.append(part) }
        }
        guard !ends.isEmpty else { return }
        let lines = (ends + parts.suffix(1)).map {
            "\n  \(option)\(ShellWord.quoted($0.path))\n      \(summary(of: $0))"
        }
        throw LauncherError(
            .wrong,
            "\(path) has \(lines.count) histories that do not continue each other, as after a new "
                + "installation. Nothing was changed. Type the command again with one of them:"
                + lines.joined())
    }

    /// Whether `next` comes from a restore or a recovery, or is later and has a znode from before.
    private static func isContinued(
        _ part: BackupFolder.Part, by next: BackupFolder.Part, in folder: BackupFolder
    ) throws -> Bool {
        let gap = try folder.gap(between: part, next)
        guard gap.begin >= gap.end else { return false }
        if gap.begin.epoch >= Epoch(restoringAfter: gap.end.epoch, at: 0) { return true }
        let ended = max(gap.ended ?? 0, part.since?.time ?? 0)
        for file in next.place.snapshots {
            if let found = try? census(file, next.place) { return found.oldest <= ended }
        }
        return false
    }

    private static func census(_ file: DataFile, _ place: DataPlace) throws -> Census {
        var census = Census()
        _ = try SnapshotFileReader.read(file, in: place.fileSystem, into: &census)
        return census
    }

    private static func summary(of part: BackupFolder.Part) -> String {
        let place = part.place
        guard
            let end = try? Remains.read(
                snapshots: place.snapshots, logs: place.logs, epochs: nil, in: place.fileSystem),
            let snapshot = end.snapshot, let found = try? census(snapshot, place)
        else { return "cannot be read" }
        var later = LaterWrites()
        try? later.read(place, after: snapshot.zxid)
        let time = (end.time ?? part.since?.time).map { " of \(HistoryText.time($0))" } ?? ""
        return
            "ends with \(end.last)\(time): \(found.count.counted("znode")) in its last snapshot, "
            + "and \(later.count.counted("transaction")) after it"
    }
}
