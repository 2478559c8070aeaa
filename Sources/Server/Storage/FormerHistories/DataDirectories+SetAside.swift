import AviaryJute
import AviaryMutants
import AviaryRecords

// Makes a former history. It is complete and durable before the server removes or cuts any file.

/// The end of a log file, as a file of its own.
struct LogEnd {
    let source: String
    let bytes: Range<Int64>
    let name: String
    /// What the new file has before those bytes.
    let header: [UInt8]
}

extension DataDirectories {
    /// Replaces the history by the snapshot that `write` makes; returns where the former one is now.
    ///
    /// `label`: nil if the snapshot continues the history, which then needs no copy. `marks`: those of the
    /// new history. `isNotingZxid`: the zxid of the snapshot is added to the `KnownZxids`.
    package func replaceHistory(
        keepingFormerAs label: FormerHistory.Label?, marks: [UInt8]? = nil,
        in fileSystem: any FileSystem, isNotingZxid: Bool,
        write: () throws(StorageError) -> DataFile
    ) throws(StorageError) -> FormerHistory? {
        let marksFile = EpochMarksFile(self, in: fileSystem)
        let rejection = RejectionFile(beside: snapshots, in: fileSystem)
        var former: FormerHistory?
        if let label {
            // After a crash, a start could replay the former logs over the new snapshot.
            if label.isAlarming, try rejection.read() == nil { try rejection.write(label) }
            former = try setWholeHistoryAside(as: label, in: fileSystem)
            try marksFile.remove()
        }
        let snapshot: DataFile
        do throws(StorageError) { snapshot = try write() } catch {
            // The history is still in place, and each new start would add another folder.
            if error.code == .noSpace { try? former?.remove(in: fileSystem) }
            throw error
        }
        try keepOnlySnapshot(snapshot, in: fileSystem, isNotingZxid: isNotingZxid)
        if let marks { try marksFile.write(.init(snapshot: snapshot.zxid, marks: marks)) }
        try rejection.remove()
        return former
    }

    private func setWholeHistoryAside(
        as label: FormerHistory.Label, in fileSystem: any FileSystem
    ) throws(StorageError) -> FormerHistory? {
        let files =
            try DataFile.list(.snapshot, in: snapshots, of: fileSystem)
            + DataFile.list(.log, in: logs, of: fileSystem)
        guard !files.allSatisfy({ $0.isEmptyDatabase(in: fileSystem) }),
            !Mutant.replacedHistoryDeleted.isOn
        else { return nil }
        return try setAside(files, as: label, in: fileSystem)
    }

    /// Makes a former history of these files, which also stay where they are.
    func setAside(
        _ files: [DataFile], end: LogEnd? = nil, as label: FormerHistory.Label,
        in fileSystem: any FileSystem
    ) throws(StorageError) -> FormerHistory {
        let taken = try fileSystem.list(snapshots) + fileSystem.list(logs)
        let history = FormerHistory(
            label, named: SetAside.freeName(label.name, among: taken), in: self)
        do throws(StorageError) {
            for folder in history.folders { try fileSystem.makeDirectory(folder) }
            try history.join(in: fileSystem)
            if let end {
                try fileSystem.copy(
                    end.bytes, of: end.source, to: history.logs + "/" + end.name, after: end.header)
            }
            for file in files {
                let folder = file.kind == .log ? history.logs : history.snapshots
                try fileSystem.link(file.path, to: folder + "/" + file.name)
            }
            // Without this list, a restore takes a digest that differs for a missing log.
            if let snapshot = files.first(where: { $0.kind == .snapshot }),
                case let list = KnownZxids(beside: snapshot.directory, in: fileSystem).path,
                try fileSystem.exists(list)
            {
                let kept = KnownZxids(beside: history.snapshots, in: fileSystem).path
                // A copy: after a crash, the server can append to its own list.
                try fileSystem.copy(0..<fileSystem.size(of: list), of: list, to: kept)
            }
            for folder in history.folders { try fileSystem.syncDirectory(folder) }
        } catch {
            try? history.remove(in: fileSystem)
            throw error
        }
        try FormerHistory.removeOldCuts(in: self, sparing: history, of: fileSystem)
        return history
    }

    /// Keeps the unreadable end of a log, which may be an acknowledged write with a wrong byte.
    func setAside(
        _ repair: LogRepair, after last: Zxid, in fileSystem: any FileSystem
    ) throws(StorageError) {
        let file = try fileSystem.open(repair.path, .read)
        // A log ends with up to 64 MiB of zeros.
        var end = try file.size()
        while end > repair.offset {
            let start = max(repair.offset, end - (64 << 10))
            let piece = try file.read(at: start, count: Int(end - start))
            end = start + Int64(piece.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0)
            if end > start { break }
        }
        guard end > repair.offset else { return }
        let name = "end-of-\(repair.path.split(separator: "/").last ?? "")-from-\(repair.offset)"
        let rest = LogEnd(source: repair.path, bytes: repair.offset..<end, name: name, header: [])
        do throws(StorageError) {
            _ = try setAside([], end: rest, as: .init(.cut, last), in: fileSystem)
        } catch  where error.code == .noSpace {
            // Then the write has most likely failed for lack of room, and only a start makes room.
        }
    }
}

extension DataFile {
    /// Whether this is the snapshot with which a new server begins.
    fileprivate func isEmptyDatabase(in fileSystem: any FileSystem) -> Bool {
        guard kind == .snapshot, zxid == .zero else { return false }
        // An operator can give that name to any snapshot.
        var sink = ClientZnodeFinder()
        return (try? SnapshotFileReader.read(self, in: fileSystem, into: &sink)) != nil
            && !sink.hasFound
    }
}

/// Finds out whether a snapshot has a znode of a client.
private struct ClientZnodeFinder: SnapshotSink {
    private(set) var hasFound = false

    mutating func receivedSession(_ session: SessionID, timeout: Int32) {}
    mutating func receivedACL(_ list: [ACL], index: Int64) {}
    mutating func receivedEnd() {}

    mutating func receivedZnode(path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted)
    {
        let name = String(decoding: Array(copying: path), as: UTF8.self)
        if name.count > 1, !(name + "/").hasPrefix("/zookeeper/") { hasFound = true }
    }
}
