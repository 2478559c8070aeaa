import AviaryRecords
import Configuration
import DataHistory
import Messages
import ServerProbes
import Storage
import SystemCalls

/// Servers that something else starts, by their zoo.cfg files or data directories.
struct NamedServers {
    private(set) var disks: DisksLeft
    /// The members in the zoo.cfg files.
    private(set) var inForce: [Membership] = []
    /// The identity of the ensemble (`aviary.ensemble`); nil if it has none.
    private(set) var identity: String?
    /// The client ports in the zoo.cfg files.
    private var ports: [Int] = []

    init(_ paths: [String], _ output: RecoveryOutput) throws {
        disks = DisksLeft(output)
        for path in paths { try add(path) }
    }

    private mutating func add(_ path: String) throws {
        let fileSystem = POSIXFileSystem()
        let place = Files.absolute(path)
        guard DataPlace.isConfiguration(path) else {
            return try add(DataDirectories(data: place), in: fileSystem, path)
        }
        guard let text = try NamedServers.text(of: place, in: fileSystem) else {
            throw LauncherError(.wrong, "\(path): there is no such file")
        }
        let configuration = ServerConfiguration.parse(text, file: path).configuration
        guard !configuration.dataDirectory.isEmpty else {
            throw LauncherError(.wrong, "\(path) names no dataDir")
        }
        var members = configuration.membership
        if let dynamic = configuration.dynamicConfigFile,
            let lines = try NamedServers.text(of: Files.absolute(dynamic), in: fileSystem)
        {
            do { members = try DynamicFile.parse(lines, file: dynamic) } catch {
                throw LauncherError(.wrong, "\(error)")
            }
        }
        if !members.members.isEmpty { inForce.append(members) }
        identity = identity ?? configuration.ensemble
        if let port = configuration.clientPort { ports.append(Int(port)) }
        try add(
            DataDirectories(
                data: configuration.dataDirectory, dataLog: configuration.logDirectory),
            in: fileSystem, path)
    }

    private mutating func add(
        _ directories: DataDirectories, in fileSystem: POSIXFileSystem, _ path: String
    ) throws {
        let file = directories.data + "/myid"
        guard let text = try NamedServers.text(of: file, in: fileSystem),
            let id = try? MyID.parse(text, file: file)
        else {
            throw LauncherError(
                .wrong,
                "\(path) does not say which server it belongs to. Write the id of the server into "
                    + "\(file), or name its zoo.cfg")
        }
        guard !disks.remains.contains(where: { $0.server == id }) else {
            throw LauncherError(.wrong, "--data names two directories of server \(id)")
        }
        disks.add(id, directories, in: fileSystem)
        if let problem = disks.problems[id] {
            throw LauncherError(.wrong, "\(path) cannot be used: \(problem)")
        }
    }

    private static func text(
        of path: String, in fileSystem: POSIXFileSystem
    ) throws -> String? {
        try AtomicFile.read(path, in: fileSystem, sizeMax: 1 << 20).map { FileText.decode($0) }
    }

    /// Adds members that no named file has.
    mutating func add(_ members: Membership) { inForce.append(members) }

    /// Adds a backup, or a copy of a data directory.
    mutating func add(copy path: String) throws {
        try disks.add(copy: path, of: identity.map { [$0] } ?? [])
    }

    /// The newest members that the files name.
    var members: Membership? {
        let all = inForce + disks.remains.flatMap(\.members)
        return all.max { $0.version < $1.version }
    }

    /// Asks the members whether any of them serves clients, and which of the others run.
    ///
    /// A zoo.cfg names only the client port of its own server. On other hosts it is usually the
    /// same.
    func ask() -> (isServing: Bool, answering: Set<ServerID>) {
        let members = members?.members ?? []
        var own = ports.map { ProbeAddress(host: "localhost", port: $0) }
        var others: [(id: ServerID, place: ProbeAddress)] = []
        for member in members {
            guard !disks.remains.contains(where: { $0.server == member.id }) else {
                if member.client != nil { own.append(ProbeAddress(member)) }
                continue
            }
            let isAlone = members.count { $0.quorum.host == member.quorum.host } == 1
            if member.client != nil {
                others.append((member.id, ProbeAddress(member)))
            } else if let port = ports.first, isAlone {
                let host = member.quorum.host.description
                others.append((member.id, ProbeAddress(host: host, port: port)))
            }
        }
        let answers = ProbeAddress.ask("srvr", own + others.map(\.place))
        let modes = answers.map { ServerSummary($0).mode }
        let alive = zip(others, answers.dropFirst(own.count)).filter { !($1 ?? "").isEmpty }
        return (
            modes.contains { $0 != nil && $0 != "read-only" && $0 != "standalone" },
            Set(alive.map(\.0.id))
        )
    }
}
