package import AviaryRecords

/// Removes old history when a disk is short of room, although `autopurge.snapRetainCount` would keep it.
///
/// A server's room on a disk is the free space and its own files. A third of that should stay free, at
/// most 2 GiB, and also the size of the next snapshot.
package struct SpacePurge: Sendable {
    /// What a run has done, and what the server must do.
    package struct Outcome: Sendable {
        package var removedCount = 0
        /// The snapshots that are left.
        package var keptCount = 0
        /// The newest snapshot.
        package var newest = Zxid.none
        /// The bytes of log after which a snapshot is due, so that there is always a log to remove.
        package var logSizeMax = Int64.max
        /// Whether only a new snapshot can make room.
        package var wantsSnapshot = false
    }

    private struct Disk {
        let free: Int64
        let own: Int64

        func isShort(for next: Int64) -> Bool { free < min(free / 3 + own / 3, 2 << 30) + next }
    }

    private let directories: DataDirectories
    private let fileSystem: any FileSystem
    private let isOneDisk: Bool

    /// `isOneDisk`: whether logs and snapshots share their free space.
    package init(_ directories: DataDirectories, in fileSystem: any FileSystem, isOneDisk: Bool) {
        self.directories = directories
        self.fileSystem = fileSystem
        self.isOneDisk = isOneDisk
    }

    /// Returns the bytes of all files of a kind.
    package func size(of kind: DataFile.Kind) -> Int64 {
        let folder = kind == .log ? directories.logs : directories.snapshots
        let files = (try? DataFile.list(kind, in: folder, of: fileSystem)) ?? []
        return files.reduce(0) { $0 + ((try? fileSystem.size(of: $1.path)) ?? 0) }
    }

    /// Removes the oldest snapshots with their logs until there is room; one snapshot always stays.
    package func run(snapshotSize: Int64) throws(StorageError) -> Outcome {
        var rest = try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)[...]
        var outcome = Outcome(keptCount: rest.count, newest: rest.last?.zxid ?? .none)

        while true {
            let (logs, snapshots) = (size(of: .log), size(of: .snapshot))
            let data = Disk(
                free: try fileSystem.freeSpace(at: directories.snapshots),
                own: snapshots + (isOneDisk ? logs : 0))
            let log =
                isOneDisk
                ? data : Disk(free: try fileSystem.freeSpace(at: directories.logs), own: logs)
            outcome.logSizeMax = max(1 << 20, log.free / 8 + log.own / 8)
            guard data.isShort(for: snapshotSize) || log.isShort(for: 0) else { return outcome }
            guard let oldest = rest.popFirst() else {
                // What the server has cut off goes early only if the disk would be full soon.
                if data.free < snapshotSize + outcome.logSizeMax || log.free < outcome.logSizeMax,
                    let cut = try FormerHistory.list(directories, in: fileSystem)
                        .first(where: { $0.label.kind == .cut })
                {
                    try cut.remove(in: fileSystem)
                    outcome.removedCount += 1
                    continue
                }
                outcome.wantsSnapshot =
                    data.free > snapshotSize && logs > max(16 << 20, outcome.logSizeMax)
                return outcome
            }
            // The last snapshots have none to fall back on.
            let isFirst = rest.startIndex == 1
            guard isFirst || rest.count >= Purge.keptCountMin || isSound(oldest) else { continue }
            outcome.removedCount += try Purge.run(
                directories, before: oldest.zxid, isTight: true, in: fileSystem
            )
            .count
            outcome.keptCount = rest.count + 1
        }
    }

    private func isSound(_ snapshot: DataFile) -> Bool {
        var sink = IgnoringSink()
        return (try? SnapshotFileReader.read(snapshot, in: fileSystem, into: &sink)) != nil
    }
}
