import AviaryJute
import AviaryRecords
import Salvage
import Storage

/// What would be left of a server if it ended now, for ever, with its disk or without.
struct Wreck {
    static let directories = DataDirectories(data: "/data", dataLog: "/log")

    let disk: SimulatedFileSystem
    private(set) var remains: Remains
    /// The members that its own files name as those in force; nil for copies.
    private(set) var inForce: Membership?
    /// The znodes of its history, with the transactions that created them.
    private(set) var znodes: [Path: Zxid] = [:]
    /// The sessions that its log closes, with those transactions.
    private var closed: [SessionID: Zxid] = [:]

    /// Reads a disk as it would be after a power failure now; nil if there is no history on it.
    init?(_ server: SimulatedServer, seed: UInt64) throws(StorageError) {
        try self.init(server, server.fileSystem.remains(seed: seed))
    }

    /// Reads the same disk with a wrong byte in its log; nil if no server would notice it.
    init?(
        damaged server: SimulatedServer, seed: UInt64, _ random: inout SeededGenerator
    ) throws(StorageError) {
        let disk = server.fileSystem.remains(seed: seed)
        guard let place = random.pick(disk.exposures.filter { $0.content == .log }) else {
            return nil
        }
        disk.damage(place.path, at: Int64(place.range.lowerBound + random.below(place.range.count)))
        try self.init(server, disk)
        if remains.damage == nil { return nil }
    }

    private init?(
        _ server: SimulatedServer, _ disk: SimulatedFileSystem
    ) throws(StorageError) {
        let directories = Wreck.directories
        guard try disk.exists(directories.snapshots), try disk.exists(directories.logs) else {
            return nil
        }
        let logs = try DataFile.list(.log, in: directories.logs, of: disk)
        let remains = try Remains.read(
            snapshots: try DataFile.list(.snapshot, in: directories.snapshots, of: disk),
            logs: logs, epochs: EpochFiles(directories, in: disk), of: server.id, in: disk)
        guard let remains, let snapshot = remains.snapshot else { return nil }
        self.disk = disk
        self.remains = remains
        inForce = try server.files.inForce(on: disk)
        var list = ZnodeList()
        _ = try SnapshotFileReader.read(snapshot, in: disk, into: &list)
        znodes = list.znodes
        var scan = try LogScan(logs, from: snapshot.zxid.next, in: disk)
        var last = snapshot.zxid
        // Damage can follow.
        while last < remains.last, let (entry, _, _) = try scan.next() {
            last = entry.zxid
            replay(entry)
        }
        // A snapshot can have a part of what came after the end of the log.
        znodes = znodes.filter { $0.value <= remains.last }
    }

    private mutating func replay(_ entry: LogEntry) {
        guard let transaction = try? Transaction(decoding: entry.bytes) else { return }
        let header = transaction.header
        if header.type == .closeSession { closed[header.session] = entry.zxid }
        let parts =
            if case .multi(let all) = transaction.body { all } else { [transaction.body] }
        // A multi that has failed changes nothing.
        if parts.contains(where: { if case .error = $0 { true } else { false } }) { return }
        for case .create(let create) in parts where znodes[create.path] == nil {
            znodes[create.path] = entry.zxid
        }
    }

    /// Returns a copy of the files, or a backup of what was committed then.
    func copy(committed: Zxid?) -> Wreck {
        var copy = self
        copy.inForce = nil
        copy.remains.server = nil
        copy.remains.promised = nil
        if let committed {
            copy.remains.epoch = nil
            copy.remains.last = min(remains.last, committed)
            copy.znodes = znodes.filter { $0.value <= committed }
            copy.remains.sessions.formUnion(closed.filter { $0.value > committed }.keys)
        }
        return copy
    }

    /// Returns whether this history has the creation of a znode, and no later leader has given it up.
    func proves(_ path: Path, of zxid: Zxid, against other: Wreck) -> Bool {
        guard znodes[path] == zxid else { return false }
        guard let epoch = remains.epoch, let later = other.remains.epoch else { return true }
        return epoch >= later
    }
}
