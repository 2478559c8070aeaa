internal import AviaryJute
internal import AviaryRecords
internal import Storage

/// Compares the clock of this machine with the leader's times in the transactions, before a backup
/// deletes anything.
///
/// A clock can be wrong for a moment only, but what is deleted then is gone.
struct KeepClock {
    /// How long the time of the newest transaction is good enough, in seconds.
    private static let pause = 60.0

    private var newest: (time: Int64, readAt: Double)?
    /// The leader's times of snapshots, by their paths.
    private var snapshots: [String: Int64] = [:]
    private let fileSystem: any FileSystem

    init(in fileSystem: any FileSystem) { self.fileSystem = fileSystem }

    /// Returns the time for the decision, in milliseconds since 1970; nil if no transaction tells one.
    ///
    /// `wall` is that of this machine, and `now` are seconds of the monotonic clock.
    mutating func time(_ wall: Int64, _ parts: [KeepRule.Part], now: Double) -> Int64? {
        if let newest, now - newest.readAt < KeepClock.pause { return min(wall, newest.time) }
        for log in parts.reversed().flatMap({ $0.logs.reversed() }) {
            guard let end = BackupEnd(of: log, in: fileSystem) else { continue }
            newest = (end.time, now)
            return min(wall, end.time)
        }
        return nil
    }

    /// Returns the parts without snapshots that seem to be older than they are.
    ///
    /// `time` has given `latest`. No snapshot is complete before the transaction that it is named after.
    mutating func corrected(_ parts: [KeepRule.Part], latest: Int64) -> [KeepRule.Part] {
        let present = Set(parts.flatMap { $0.snapshots.map(\.file.path) })
        snapshots = snapshots.filter { present.contains($0.key) }
        return parts.map { part in
            var part = part
            for place in part.snapshots.indices {
                let (file, time) = part.snapshots[place]
                part.snapshots[place].time = max(time, leaderTime(of: file, part.logs) ?? latest)
            }
            return part
        }
    }

    /// Reads the time of the first transaction that a snapshot does not need; nil if there is none yet.
    private mutating func leaderTime(of snapshot: DataFile, _ logs: [DataFile]) -> Int64? {
        if let known = snapshots[snapshot.path] { return known }
        do throws(StorageError) {
            var scan = try LogScan(logs, from: snapshot.zxid, in: fileSystem)
            guard let (entry, _, _) = try scan.next() else { return nil }
            var reader = JuteReader(entry.bytes.rawSpan)
            let time = (try? TransactionHeader(from: &reader))?.time
            snapshots[snapshot.path] = time
            return time
        } catch {
            // Then the snapshot counts as new, and nothing is deleted because of it.
            return nil
        }
    }
}
