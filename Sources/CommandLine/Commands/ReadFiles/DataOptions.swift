import ArgumentParser
import DataHistory
import Messages
import ServerHosts
import Storage

/// The files of a server that a command reads.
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

    /// The named files, or those of a server with a zoo.cfg.
    private var named: String? {
        guard path == nil, case .server(let server) = try? ensemble.target() else { return path }
        return server.configuration
    }

    /// Finds the files, and all parts of a backup.
    func parts() throws -> DataParts {
        if let path, let backup = try DataParts(backup: path, in: ShownReading(POSIXFileSystem())) {
            return backup
        }
        return DataParts(try find())
    }

    /// Finds the files; of a backup, those of the newest part.
    func find() throws -> DataPlace {
        if let path = named {
            return try DataPlace.findSome(path, in: ShownReading(POSIXFileSystem()))
        }
        let found = try ensemble.find()
        // A server that was stopped long ago lacks the newest transactions.
        let running = found.servers.filter { ServerProcess($0).pid != nil }
        let servers = (running.isEmpty ? found.servers : running).filter { $0.host.problem == nil }
        let best = DataPlace.longest(
            of: servers.map {
                let directories = DataDirectories(
                    data: $0.dataDirectory, dataLog: $0.server.dataLogDir)
                return (directories, ShownReading($0.fileSystem))
            })
        guard let best else {
            throw LauncherError(
                .unreachable,
                "no server of \(found.folder.name) has data that can be read here. Name its "
                    + "directory: --data DIR")
        }
        return best
    }

    /// Prints a warning behind the lines that were printed so far.
    static func warn(_ text: String) {
        Program.flush()
        Program.note(text)
    }

    /// Reads where clients came from.
    ///
    /// Each server records its own clients only. So the records of all servers of the ensemble count,
    /// unless the user has named the files of one server.
    func clients(of parts: DataParts) -> RecordedClients {
        var clients = RecordedClients()
        let folders = parts.places.flatMap { place in
            place.clientFolders.map { (path: $0, fileSystem: place.fileSystem) }
        }
        for folder in named == nil ? ensembleFolders : folders {
            do throws(StorageError) {
                try clients.read(folder.path, in: folder.fileSystem)
            } catch {
                Program.note(
                    "the addresses of some clients are missing: \(error.path) \(error.message)")
            }
        }
        clients.sort()
        return clients
    }

    private typealias Folder = (path: String, fileSystem: any FileSystem)

    private var ensembleFolders: [Folder] {
        guard let found = try? ensemble.find() else { return [] }
        for line in found.unreachable() {
            Program.note("the addresses of some clients are missing: \(line)")
        }
        return found.servers.filter { $0.host.problem == nil }
            .map { ($0.dataDirectory, $0.fileSystem) }
    }
}

/// The part of the history that a command shows.
struct MomentOptions: ParsableArguments {
    @Option(
        name: .long,
        help: "Begin at this zxid (0x…), time (2026-12-23T06:17, UTC) or age (10m).",
        transform: Moment.option)
    var from: Moment?

    @Option(name: .long, help: "Stop at this zxid, time or age.", transform: Moment.option)
    var to: Moment?

    var period: Period { Period(from: from, to: to) }
}
