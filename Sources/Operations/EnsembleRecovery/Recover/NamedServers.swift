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
    /// The client ports in the zoo.cfg files, with and without TLS.
    private var ports: [OpenPorts.Port] = []
    /// The ways to ask: as the environment says, and with the certificates of each zoo.cfg.
    private var securities = [ClientSecurity.ofEnvironment]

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
        try add(
            DataDirectories(
                data: configuration.dataDirectory, dataLog: configuration.logDirectory),
            in: fileSystem, path)
        if let id = disks.remains.last?.server { addPorts(of: id, configuration) }
    }

    private mutating func addPorts(of id: ServerID, _ configuration: ServerConfiguration) {
        for (address, port) in [
            (configuration.clientPortAddress, configuration.clientPort),
            (configuration.secureClientPortAddress, configuration.secureClientPort),
        ] {
            guard let port else { continue }
            let host = address.flatMap { HostName.isWildcard($0) ? nil : $0 } ?? "localhost"
            ports.append((id, ProbeAddress(host: host, port: Int(port))))
        }
        guard configuration.tls.keyStore.location != nil else { return }
        var closed = configuration
        closed.plainClients = .refuse
        securities.append(ClientSecurity(beside: closed, in: POSIXFileSystem()))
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
        try disks.requireSameEnsemble(path, comparesIdentities: true)
    }

    private static func text(
        of path: String, in fileSystem: POSIXFileSystem
    ) throws -> String? {
        try NamedFile.read(path, in: fileSystem).map { FileText.decode($0) }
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

    /// What the ports of the members show.
    struct Answers {
        var isServing = false
        /// The servers whose disks were not named, and that accept connections, with an address.
        var running: [ServerID: String] = [:]
        /// The servers that accept a client's connection but do not answer, with an address.
        var silent: [ServerID: String] = [:]
    }

    /// Asks the members whether any of them serves clients, and which of them run.
    func ask() -> Answers {
        let members = members?.members ?? []
        let clientPorts = ports + members.flatMap { self.clientPorts(of: $0, among: members) }
        var unanswered = clientPorts
        for security in securities {
            let places = unanswered.map { $0.place.with(security) }
            for (port, answer) in zip(unanswered, ProbeAddress.ask("srvr", places)) {
                let mode = ServerSummary(answer).mode
                if let mode, mode != "read-only", mode != "standalone" {
                    return Answers(isServing: true)
                }
                // A port for TLS can answer plain text with an alert.
                guard mode != nil || answer?.hasPrefix("This ZooKeeper instance is not") == true
                else { continue }
                unanswered.removeAll { $0.server == port.server }
            }
        }
        // Every server has its election port open, and the members always name it.
        var all = clientPorts
        for member in members {
            all += member.electionEndpoints.filter { !$0.isWildcard }.map {
                (member.id, ProbeAddress(host: $0.host.description, port: Int($0.port)))
            }
        }
        return Answers(
            running: OpenPorts.find(among: all.filter { !isNamed($0.server) }),
            silent: OpenPorts.find(among: unanswered))
    }

    private func isNamed(_ id: ServerID) -> Bool { disks.remains.contains { $0.server == id } }

    /// Returns where a member listens for clients.
    ///
    /// A zoo.cfg names only the client port of its own server. On other hosts it is usually the
    /// same.
    private func clientPorts(of member: Member, among members: [Member]) -> [OpenPorts.Port] {
        let host = member.quorum.host.description
        var places = [member.client, member.secureClient].compactMap { $0 }.map { place in
            // The loopback address of another host would lead to a server of this one.
            let isHidden = HostName.isLoopback(place.host.description) && !HostName.isLoopback(host)
            let usesHost = place.isWildcard || isHidden && !isNamed(member.id)
            return ProbeAddress(
                host: usesHost ? host : place.host.description, port: Int(place.port))
        }
        let isAlone = members.count { $0.quorum.host == member.quorum.host } == 1
        if places.isEmpty, isAlone, !isNamed(member.id) {
            places = Set(ports.map(\.place.port)).sorted().map {
                ProbeAddress(host: host, port: $0)
            }
        }
        return places.map { (member.id, $0) }
    }
}
