import AviaryJute
import AviaryRecords

/// Reads the database from the newest complete snapshot and the log after it.
///
/// There are three results: a database with all acknowledged transactions; no database, which the
/// report shows; or an error that names the file and the offset. Acknowledged transactions are
/// never lost without an error.
package enum Recovery {
    /// The most snapshots to try.
    private static let candidateCountMax = 100

    /// Reads the database of `directories` into `sink`.
    ///
    /// A server calls `DataDirectories.prepare` before, so that all that it reads is durable.
    package static func run(
        _ directories: DataDirectories, in fileSystem: any FileSystem,
        options: RecoveryOptions = RecoveryOptions(), into sink: inout some RecoverySink
    ) throws(StorageError) -> RecoveryReport {
        var report = RecoveryReport()
        let hasMarker = try fileSystem.exists(directories.initializeMarker)
        let logs = try DataFile.list(.log, in: directories.logs, of: fileSystem)

        let list = KnownZxids(beside: directories.snapshots, in: fileSystem)
        let known = try list.read()
        let snapshot = try loadSnapshot(directories, known, fileSystem, &report, into: &sink)
        if snapshot == nil {
            if !logs.isEmpty, !options.isTrustingEmpty {
                throw withoutSnapshot(directories, report)
            }
            sink.reset()
            sink.loadedSnapshot(.zero, trailer: .none)
        }
        report.snapshotZxid = snapshot?.zxid
        report.wasEmpty = snapshot == nil && logs.isEmpty
        let empty = snapshot == nil && options.isRepairing ? sink.emptySnapshotBody() : nil

        // All transactions in a snapshot were in the log before. So the log must reach the snapshots
        // that were passed over.
        var check = HistoryCheck(
            after: snapshot?.zxid ?? .zero, known: known + report.passedOverZxids)
        do throws(StorageError) {
            try replay(logs, fileSystem, options, &check, &report, into: &sink)
        } catch {
            throw explained(error, fileSystem)
        }
        try requireWhole(check, directories, fileSystem, &report)
        report.differsFrom = check.differsFrom
        report.committed = try CommitMark(directories, in: fileSystem).read()
        if !report.wasEmpty || options.isCreatingDatabase || hasMarker {
            report.lastZxid = check.last
        }
        guard options.isRepairing else { return report }

        for repair in report.repairs where repair.offset > 0 && options.keepsTornEnds {
            try directories.setAside(repair, after: check.last, in: fileSystem)
        }
        try repair(report.repairs, fileSystem)
        // With a first snapshot, logs need the permission to trust them only once. It is written
        // after the replay, because the permission does not apply to unreadable logs.
        if let empty, report.lastZxid != .none { try makeDatabase(directories, fileSystem, empty) }
        if check.missingEnd != nil { try list.keep(through: check.last) }
        if options.isNotingZxids, report.replayedCount > 0 || snapshot?.isMisnamed == false {
            list.add(check.last)
        }
        // Remove the marker last. A crash before that must not make a new database look like a lost
        // one.
        if hasMarker {
            try fileSystem.remove(directories.initializeMarker)
            try fileSystem.syncDirectory(directories.dataLog)
        }
        return report
    }

    /// Loads the newest readable snapshot and returns its zxid; nil if there is none.
    ///
    /// `isMisnamed`: the snapshot ends before the zxid in its name. An operator may give any name to
    /// a snapshot with which a server begins, but within a known history it has replaced a newer one.
    private static func loadSnapshot(
        _ directories: DataDirectories, _ known: [Zxid], _ fileSystem: any FileSystem,
        _ report: inout RecoveryReport, into sink: inout some RecoverySink
    ) throws(StorageError) -> (zxid: Zxid, isMisnamed: Bool)? {
        let files = try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
        var candidateCount = 0
        for file in files.reversed() where candidateCount < candidateCountMax {
            guard try SnapshotProbe.isPlausible(file, in: fileSystem) else {
                report.passedOverZxids.append(file.zxid)
                report.passedOver.append(try incomplete(file, fileSystem))
                continue
            }
            candidateCount += 1
            sink.reset()
            do throws(StorageError) {
                let trailer = try SnapshotFileReader.read(file, in: fileSystem, into: &sink)
                let end = trailer.lastZxid ?? file.zxid
                if end < file.zxid, let first = known.first, first <= file.zxid {
                    throw misnamed(file, "is the state at \(end)")
                }
                sink.loadedSnapshot(file.zxid, trailer: trailer)
                return (file.zxid, end < file.zxid)
            } catch  where error.code == .damaged || error.lacksHistory {
                report.passedOverZxids.append(file.zxid)
                report.passedOver.append(error)
            }
        }
        // An incomplete first snapshot of a new server held no data. Any other snapshot did.
        let isHistory = candidateCount > 0 || files.contains { $0.zxid > .zero }
        if isHistory, var newest = report.passedOver.first {
            newest.message = "no snapshot can be read; the newest: \(newest.message)"
            throw newest
        }
        return nil
    }

    private static func withoutSnapshot(
        _ directories: DataDirectories, _ report: RecoveryReport
    ) -> StorageError {
        let broken = report.passedOver.first
        return StorageError(
            lacking: broken.map { "\($0.message), and there is no other snapshot before the logs" }
                ?? "there are logs but no snapshot, so the beginning may be missing",
            path: broken?.path ?? directories.snapshots,
            advice: "restore the snapshots; or start from the logs alone, with "
                + "zookeeper.snapshot.trust.empty=true, as a first start after 3.4 may need")
    }

    private static func makeDatabase(
        _ directories: DataDirectories, _ fileSystem: any FileSystem, _ body: [UInt8]
    ) throws(StorageError) {
        var writer = try SnapshotFileWriter(.zero, in: directories.snapshots, of: fileSystem)
        do throws(StorageError) {
            try writer.append(body)
        } catch {
            writer.abandon()
            throw error
        }
        // As in Apache ZooKeeper: no transaction was applied, so there is no digest yet.
        _ = try writer.finish(
            SnapshotTrailer(digest: SnapshotDigest(zxid: .zero, digest: 0), lastZxid: .zero))
    }

    private static func replay(
        _ logs: [DataFile], _ fileSystem: any FileSystem, _ options: RecoveryOptions,
        _ check: inout HistoryCheck, _ report: inout RecoveryReport,
        into sink: inout some RecoverySink
    ) throws(StorageError) {
        let start = check.last.next
        var recent = RecentEntries(options)
        var walk = try LogWalk(
            DataFile.holding(from: start, of: logs), in: fileSystem, purpose: .start)
        while let record = try walk.next() {
            let beginsLog = record.offset == LogFormat.headerSize
            if beginsLog, record.zxid != walk.file.zxid {
                throw misnamed(walk.file, "begins with transaction \(record.zxid)")
            }
            let last = check.last
            guard record.zxid >= start, check.received(record.zxid, beginsLog: beginsLog) else {
                continue
            }
            let transaction: Transaction
            do throws(JuteError) {
                transaction = try Transaction(decoding: record.entry)
            } catch {
                throw StorageError(
                    .damaged, "transaction \(record.zxid) cannot be decoded (\(error))",
                    path: walk.file.path, offset: record.offset)
            }
            let entry = LogEntry(zxid: record.zxid, bytes: record.entry)
            note(entry, after: last, &recent, &report)
            sink.replay(transaction, entry: entry)
            if let isEqual = sink.hasDigest(of: transaction) { check.compared(isEqual: isEqual) }
        }
        report.recent = Array(recent.all)
        report.repairs = walk.repairs
    }

    private static func note(
        _ entry: LogEntry, after last: Zxid, _ recent: inout RecentEntries,
        _ report: inout RecoveryReport
    ) {
        report.replayedCount += 1
        if !entry.zxid.isNext(after: last) { recent.removeAll() }
        guard entry.zxid > last else {
            report.outOfOrderCount += 1
            return
        }
        recent.append(entry)
    }

    private static func repair(
        _ repairs: [LogRepair], _ fileSystem: any FileSystem
    ) throws(StorageError) {
        for repair in repairs {
            if repair.offset == 0 {
                try fileSystem.remove(repair.path)
                try fileSystem.syncDirectory(AtomicFile.parent(of: repair.path))
            } else {
                let file = try fileSystem.open(repair.path, .update)
                try file.truncate(to: repair.offset)
                try file.sync()
            }
        }
    }
}
