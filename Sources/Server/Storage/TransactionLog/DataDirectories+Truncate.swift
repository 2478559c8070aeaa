internal import AviaryMutants
package import AviaryRecords

// Takes history back on the order of a leader. Each sequence of steps is chosen so that a crash
// between any two leaves a history that this server once had, and never one with a gap.

/// The result of an order to go back to a transaction.
package enum TruncationOutcome: Equatable, Sendable {
    /// The disk holds exactly the history up to that transaction. Read the database again from it.
    ///
    /// The value is the history from before; nil if it needs no copy.
    case truncated(former: FormerHistory?)
    /// No snapshot is old enough, the log does not hold the transaction, or the cut would damage a
    /// former history. Nothing was changed: discard the database in memory, and ask the leader
    /// for a snapshot.
    case needsSnapshot
}

extension DataDirectories {
    /// Keeps exactly the transactions up to `target`; durable on return.
    ///
    /// Removes later snapshots too, because they would restore the removed transactions. Call
    /// `reset` on the writer of the log before. `keepsFormer`: false if the leader has all that is removed.
    package func truncateHistory(
        to target: Zxid, keepsFormer: Bool = true, in fileSystem: any FileSystem
    ) throws(StorageError) -> TruncationOutcome {
        let snapshotFiles = try DataFile.list(.snapshot, in: snapshots, of: fileSystem)
        var base: DataFile?
        for file in snapshotFiles.reversed() where file.zxid <= target {
            if try SnapshotProbe.isPlausible(file, in: fileSystem) {
                base = file
                break
            }
        }
        guard let base else { return .needsSnapshot }
        let logFiles = try DataFile.list(.log, in: logs, of: fileSystem)
        let cut = try findCut(after: target, logFiles, in: fileSystem)
        guard base.zxid == target || cut.last == target else { return .needsSnapshot }
        let end = try cut.place.flatMap { place throws(StorageError) in
            try LogEnd(place.file, from: place.offset, in: fileSystem)
        }
        if let end, try !isSafeToCut(end, logFiles, in: fileSystem) { return .needsSnapshot }

        let files =
            snapshotFiles.filter { $0.zxid >= base.zxid }
            + DataFile.holding(from: base.zxid.next, of: logFiles)
        var former: FormerHistory?
        let removesAny = end != nil || files.contains { $0.zxid > target }
        if keepsFormer, removesAny, !Mutant.cutEndDeleted.isOn {
            former = try setAside(files, end: end, as: .init(.cut, target), in: fileSystem)
        }
        try KnownZxids(beside: snapshots, in: fileSystem).keep(through: target)
        // Remove the snapshots first: while the log is complete, each of them belongs to the old
        // history.
        let beyond = snapshotFiles.filter {
            $0.zxid > target && !Mutant.snapshotSurvivesTruncation.isOn
        }
        for file in beyond { try fileSystem.remove(file.path) }
        if !beyond.isEmpty { try fileSystem.syncDirectory(snapshots) }
        // Then cut the log from its end, so that the rest is always a beginning of it.
        try removeFromTheEnd(logFiles.filter { $0.zxid > target }, in: fileSystem)
        if let place = cut.place {
            let file = try fileSystem.open(place.file.path, .update)
            try file.truncate(to: place.offset)
            try file.sync()
        }
        return .truncated(former: former)
    }

    /// Returns whether the end of a log can become a file of its own, and the log can be cut in place.
    ///
    /// A former history shares the log with the server. The new one gets the end, but no earlier one does.
    private func isSafeToCut(
        _ end: LogEnd, _ logFiles: [DataFile], in fileSystem: any FileSystem
    ) throws(StorageError) -> Bool {
        guard !logFiles.contains(where: { $0.name == end.name }) else { return false }
        func firstRecord(in path: String) throws(StorageError) -> [UInt8] {
            try fileSystem.open(path, .read).read(at: end.bytes.lowerBound, count: 64)
        }
        for history in try FormerHistory.list(self, in: fileSystem) {
            // After a cut within an epoch, the next log has the name of one that was set aside. Not every
            // file system shows hard links, but the same file has the same size and bytes.
            let kept = history.logs + end.source.dropFirst(logs.count)
            if try fileSystem.exists(kept),
                try fileSystem.size(of: kept) == fileSystem.size(of: end.source),
                try firstRecord(in: kept) == firstRecord(in: end.source)
            {
                return Mutant.sharedLogCut.isOn
            }
        }
        return true
    }

    /// Removes all history except for the snapshot `kept`, which must be durable already.
    ///
    /// After a leader has sent its whole database, older logs and snapshots do not match the new
    /// history. To replay the old logs over it would restore transactions that the leader never
    /// had, and to fall back on an old snapshot would leave a gap.
    ///
    /// `isNotingZxid`: the zxid of the snapshot is added to the `KnownZxids`.
    package func keepOnlySnapshot(
        _ kept: DataFile, in fileSystem: any FileSystem, isNotingZxid: Bool = false
    ) throws(StorageError) {
        guard try SnapshotProbe.isPlausible(kept, in: fileSystem) else {
            throw StorageError(
                .damaged, "is incomplete, and the history depends on it", path: kept.path)
        }
        let others = try DataFile.list(.snapshot, in: snapshots, of: fileSystem)
            .filter { $0.name != kept.name }
        let known = KnownZxids(beside: snapshots, in: fileSystem)
        try known.keep(through: .zero)
        try CommitMark(self, in: fileSystem).remove()
        // Remove the log first. While the old history has a snapshot later than the new one, the
        // rest of the log would continue that snapshot, and leave a gap after the new one.
        try removeFromTheEnd(DataFile.list(.log, in: logs, of: fileSystem), in: fileSystem)
        for file in others { try fileSystem.remove(file.path) }
        try fileSystem.syncDirectory(snapshots)
        if isNotingZxid { known.add(kept.zxid) }
    }

    private func removeFromTheEnd(
        _ files: [DataFile], in fileSystem: any FileSystem
    ) throws(StorageError) {
        for file in files.reversed() {
            try fileSystem.remove(file.path)
            // Sync after each removal, because a directory may not keep the order of its changes.
            try fileSystem.syncDirectory(file.directory)
        }
    }

    private struct Cut {
        /// The last transaction to keep.
        var last: Zxid?
        /// The file to cut, and the offset; nil if nothing must be removed from a file.
        var place: (file: DataFile, offset: Int64)?
    }

    private func findCut(
        after target: Zxid, _ logFiles: [DataFile], in fileSystem: any FileSystem
    ) throws(StorageError) -> Cut {
        var cut = Cut()
        guard let first = logFiles.lastIndex(where: { $0.zxid <= target }) else { return cut }
        let file = logFiles[first]
        var walk = try LogWalk(Array(logFiles[first...]), in: fileSystem, purpose: .start)
        while let record = try walk.next(), walk.file == file {
            if record.zxid > target {
                cut.place = (file, record.offset)
                return cut
            }
            cut.last = record.zxid
        }
        if let torn = walk.repairs.first(where: { $0.path == file.path }) {
            cut.place = (file, torn.offset)
        }
        return cut
    }
}

extension LogEnd {
    /// Takes the records of a log from an offset on; nil if there is none.
    fileprivate init?(
        _ log: DataFile, from offset: Int64, in fileSystem: any FileSystem
    ) throws(StorageError) {
        var reader = try LogFileReader(log, in: fileSystem)
        guard let first = try reader.zxid(at: offset) else { return nil }
        var end = offset
        while case .record(let record) = try reader.record(at: end) { end = record.end }
        self.init(
            source: log.path, bytes: offset..<end, name: DataFile(.log, first, in: "").name,
            header: LogFormat.header)
    }
}
