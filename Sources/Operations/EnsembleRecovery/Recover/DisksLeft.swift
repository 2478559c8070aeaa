import AviaryRecords
import DataHistory
import Messages
import Salvage
import Storage

/// The disks and copies that still have a part of the history, and why others have none.
struct DisksLeft {
    /// A place with a history.
    struct Source {
        /// `server 1`, or the path of a copy.
        let name: String
        let place: DataPlace
    }

    /// The places that can be read, in the order of `remains`.
    private(set) var sources: [Source] = []
    private(set) var remains: [Remains] = []
    /// Why the data of some servers cannot be used.
    private(set) var problems: [ServerID: String] = [:]

    private let output: RecoveryOutput

    init(_ output: RecoveryOutput) { self.output = output }

    /// The latest epoch that any place knows of.
    var latestEpoch: Epoch { Remains.latestEpoch(of: remains) }

    /// Notes that the data of a server cannot be reached.
    mutating func miss(_ server: ServerID, because problem: String) { problems[server] = problem }

    /// Reads the disk of a server.
    ///
    /// `ensembles`: the identities that its data may have; any if there is none.
    mutating func add(
        _ server: ServerID, _ directories: DataDirectories, in fileSystem: any FileSystem,
        of ensembles: [String] = []
    ) {
        do throws(StorageError) {
            let owner = try DataIdentity.read(in: directories.data, of: fileSystem)
            if let other = owner?.ensemble, !ensembles.isEmpty, !ensembles.contains(other) {
                return miss(server, because: "\(directories.data) belongs to \(other)")
            }
            let place = try DataPlace(directories, in: output.reading(fileSystem))
            let epochs = EpochFiles(directories, in: fileSystem)
            guard try add(place, epochs, of: server, named: "server \(server)") else {
                return miss(server, because: "there is no data in \(directories.data)")
            }
        } catch { miss(server, because: "\(error.path) \(error.message)") }
    }

    /// Reads a backup, or a copy of a data directory.
    ///
    /// `ensembles`: the identities that it may have; any if there is none.
    mutating func add(copy path: String, of ensembles: [String] = []) throws {
        try BackupHistories.requireOne(in: path, of: POSIXFileSystem())
        try add(newestIn: path, of: ensembles)
    }

    private mutating func add(newestIn path: String, of ensembles: [String]) throws {
        let place = try DataPlace.find(path, in: output.reading(POSIXFileSystem()))
        let folder = place.snapshots.first?.directory ?? path
        let parent = folder.hasSuffix("/version-2") ? String(folder.dropLast(10)) : folder
        let owner = try DataIdentity.read(in: parent, of: place.fileSystem)
        if let other = owner?.ensemble, !ensembles.isEmpty, !ensembles.contains(other) {
            throw LauncherError(.wrong, "\(path) belongs to another ensemble, \(other)")
        }
        let epochs = EpochFiles(beside: folder, in: place.fileSystem)
        guard try add(place, epochs, of: nil, named: path) else {
            throw LauncherError(.wrong, "there is no data in \(path)")
        }
        try requireSameEnsemble(path, comparesIdentities: ensembles.isEmpty)
    }

    /// Refuses the place that was added last, if an earlier one has the history of another ensemble.
    func requireSameEnsemble(_ path: String, comparesIdentities: Bool) throws {
        guard let copy = remains.last, let place = sources.last?.place else { return }
        for (other, source) in zip(remains, sources).dropLast() {
            if comparesIdentities, let own = place.ensemble, let others = source.place.ensemble,
                own != others
            {
                throw LauncherError(
                    .wrong,
                    "\(path) belongs to another ensemble, \(own), and \(source.name) to \(others)")
            }
            let isOlder = copy.last < other.last
            let (entry, newer) = isOlder ? (copy.entry, source.place) : (other.entry, place)
            // The header has the session and the time. Only some servers log a digest behind it.
            guard let entry, let found = DisksLeft.entry(entry.zxid, in: newer),
                found.bytes.prefix(32) != entry.bytes.prefix(32)
            else { continue }
            throw LauncherError(
                .wrong,
                "\(path) belongs to another ensemble: its transaction \(entry.zxid) is not that of "
                    + source.name)
        }
    }

    /// Reads a backup that the user has not named, if it is there and belongs to the ensemble.
    mutating func tryToAdd(backup path: String, of ensembles: [String]) {
        var disks = self
        do { try disks.add(newestIn: path, of: ensembles) } catch {
            let reason = LauncherError(describing: error)
            return output.note("The backup in \(path) is left out: \(reason)")
        }
        self = disks
    }

    private mutating func add(
        _ place: DataPlace, _ epochs: EpochFiles, of server: ServerID?, named name: String
    ) throws(StorageError) -> Bool {
        let found = try Remains.read(
            snapshots: place.snapshots, logs: place.logs, epochs: epochs, of: server,
            in: place.fileSystem)
        guard let found else { return false }
        remains.append(found)
        sources.append(Source(name: name, place: place))
        return true
    }

    /// Returns a transaction of a log; nil if the log does not have it, or cannot be read.
    private static func entry(_ zxid: Zxid, in place: DataPlace) -> LogEntry? {
        do throws(StorageError) {
            var scan = try LogScan(place.logs, from: zxid, in: place.fileSystem)
            guard let (entry, _, _) = try scan.next(), entry.zxid == zxid else { return nil }
            return entry
        } catch { return nil }
    }

    /// Returns what the places show of writes after `end`, which none of them can keep.
    func writes(after end: Zxid) -> LaterWrites {
        var writes = LaterWrites()
        // Damage is no reason to hide what can be read.
        for source in sources { try? writes.read(source.place, after: end) }
        return writes
    }
}
