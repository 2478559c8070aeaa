import ArgumentParser
import AviaryRecords
import Configuration
import DataHistory
import Ensembles
import Messages
import ServerHosts
import Specs
import Storage

/// The files of a server that a verb reads.
struct DataOptions: ParsableArguments {
    @Option(
        name: .customLong("data"),
        help: """
            A data directory, a zoo.cfg, or one log or snapshot, also of Apache ZooKeeper; or the \
            folder of a backup. Default: the files of the ensemble's server that has the longest log.
            """,
        completion: .file())
    var path: String?

    @OptionGroup var ensemble: EnsembleOptions

    /// Finds the files, and all parts of a backup.
    func parts() throws -> DataParts {
        if let path, let backup = try DataParts(backup: path, in: ShownReading(POSIXFileSystem())) {
            return backup
        }
        return DataParts(try find())
    }

    /// Finds the files; of a backup, those of the newest part.
    func find() throws -> DataPlace {
        if let path { return try DataOptions.findSome(path) }
        let found = try ensemble.find()
        // A server that was stopped long ago lacks the newest transactions.
        let running = found.servers.filter { ServerProcess($0).pid != nil }
        var places: [DataPlace] = []
        for files in running.isEmpty ? found.servers : running where files.site.problem == nil {
            let directories = DataDirectories(
                data: files.dataDirectory, dataLog: files.server.dataLogDir)
            if let place = try? DataPlace(directories, in: ShownReading(files.fileSystem)),
                !place.logs.isEmpty || !place.snapshots.isEmpty
            {
                places.append(place)
            }
        }
        // A server that was away may have got a snapshot in place of older logs.
        let best = places.min { one, other in
            (one.logs.first?.zxid ?? Zxid(.max)) < (other.logs.first?.zxid ?? Zxid(.max))
        }
        guard let best else {
            throw LauncherError(
                .unreachable,
                "no server of \(found.folder.name) has data that can be read here. Name its "
                    + "directory: --data DIR")
        }
        return best
    }

    /// Finds the files at a path that a user has named.
    static func find(_ path: String) throws -> DataPlace {
        let fileSystem = ShownReading(POSIXFileSystem())
        guard isConfiguration(path) else { return try DataPlace(at: path, in: fileSystem) }
        let absolute = Program.absolute(path)
        guard let bytes = try AtomicFile.read(absolute, in: fileSystem) else {
            throw LauncherError(.wrong, "\(path): there is no such file")
        }
        let parsed = ServerConfiguration.parse(FileText.decode(bytes), file: path).configuration
        guard !parsed.dataDirectory.isEmpty else {
            throw LauncherError(.wrong, "\(path) names no dataDir")
        }
        return try DataPlace(
            DataDirectories(data: parsed.dataDirectory, dataLog: parsed.logDirectory),
            in: fileSystem)
    }

    /// Finds the files at a path, and refuses a configuration whose folders have none.
    static func findSome(_ path: String) throws -> DataPlace {
        let place = try find(path)
        guard place.logs.isEmpty, place.snapshots.isEmpty else { return place }
        throw LauncherError(
            "\(path) leads to \(place.name), and there are neither logs nor snapshots of ZooKeeper. "
                + "Name the directory that has them")
    }

    /// Whether a path names the configuration of a server, such as Kafka's `zookeeper.properties`.
    static func isConfiguration(_ path: String) -> Bool {
        let fileSystem = POSIXFileSystem()
        let hasUsualName = path.hasSuffix(".cfg") || path.hasSuffix(".conf")
        guard (try? fileSystem.list(path)) == nil else { return false }
        guard let bytes = try? AtomicFile.read(path, in: fileSystem) else { return hasUsualName }
        // The first bytes of every log and snapshot have a zero, and no text has one.
        guard !bytes.contains(0) else { return false }
        let parsed = ServerConfiguration.parse(FileText.decode(bytes), file: path).configuration
        return hasUsualName || !parsed.dataDirectory.isEmpty
    }
}

/// The part of the history that a verb shows.
struct MomentOptions: ParsableArguments {
    @Option(
        name: .long,
        help: "Begin at this zxid (0x…), time (2026-12-23T06:17, UTC) or age (10m).",
        transform: Moment.option)
    var from: Moment?

    @Option(name: .long, help: "End at this zxid, time or age.", transform: Moment.option)
    var to: Moment?

    /// Whether a transaction is too early to be shown.
    func isBefore(_ header: TransactionHeader) -> Bool { isBefore(header.zxid, header.time) }

    /// Whether a transaction with this number and time is too early to be shown.
    func isBefore(_ zxid: Zxid, _ time: Int64) -> Bool { from?.isAfter(zxid, time) ?? false }

    /// Whether a transaction with this number and time is too late to be shown.
    func isAfter(_ zxid: Zxid, _ time: Int64) -> Bool { to?.isBefore(zxid, time) ?? false }

    /// Calls `take` for the wanted transactions up to the end, and warns of gaps and wrong clocks.
    func read(
        _ place: DataPlace, where isWanted: (RawSpan) -> Bool, take: (Transaction) -> Void
    ) throws {
        try LogListing(place, from: from, to: to).read(
            where: isWanted,
            note: {
                Program.flush()
                Program.note($0)
            }, take: take)
    }
}
