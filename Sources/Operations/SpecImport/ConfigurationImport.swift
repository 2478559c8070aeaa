// Makes a spec from zoo.cfg files, on the servers or copied from them.

internal import AviaryRecords
internal import Configuration
import Messages
internal import Specs
internal import Storage

/// One zoo.cfg, and the values of the files beside it.
struct ConfigurationFile {
    /// The path of the zoo.cfg.
    var path: String
    /// The id of its server; nil without a `myid` file.
    var id: Int?
    /// The content of the zoo.cfg.
    var configuration: ServerConfiguration
    /// The members from the zoo.cfg, or from its dynamic file.
    var membership: Membership
}

/// Makes a spec from the files of some or all servers, or from one file that all servers share.
struct ConfigurationImport {
    let name: String
    let files: [ConfigurationFile]
    private var notes: [Message] = []

    init(name: String, files: [ConfigurationFile]) {
        self.name = name
        self.files = files
    }

    /// Returns the import; throws if the files contradict each other.
    static func run(
        name: String, files: [ConfigurationFile]
    ) throws(LauncherError) -> EnsembleImport {
        var work = ConfigurationImport(name: name, files: files)
        return try work.run()
    }

    private mutating func run() throws(LauncherError) -> EnsembleImport {
        let alone = files.filter { $0.membership.members.isEmpty }
        if let first = alone.first {
            guard files.count == 1 else {
                throw LauncherError(
                    .wrong,
                    "\(first.path) belongs to a standalone server. Import it alone: "
                        ++ "\(run: .import, first.path)")
            }
            return standalone(first)
        }
        try checkIDs()
        let membership = try newestMembership()
        var servers = try EnsembleImport.servers(membership) { member throws(LauncherError) in
            try clientPort(of: member)
        }
        let common = commonEntries()
        for place in servers.indices { complete(&servers[place], common: common) }
        noteUnknown(servers)
        let spec = EnsembleSpec(
            name: name, runtime: .external, config: common, servers: servers)
        var result = EnsembleImport(spec: spec, notes: notes)
        result.multiHomed = membership.members.filter { !$0.further.isEmpty }.map(\.id)
        let portless = membership.members.filter { $0.client == nil }.map { Int($0.id.rawValue) }
        result.guessed = Set(portless).subtracting(files.compactMap(\.id))
        return result
    }

    /// Turns a standalone server into an ensemble of one server, which can grow.
    private mutating func standalone(_ file: ConfigurationFile) -> EnsembleImport {
        var ports = Ports(place: 0)
        (ports.secureClient, ports.metrics, ports.admin) = (nil, nil, nil)
        ports.client = Int(file.configuration.clientPort ?? 2181)
        var server = ServerSpec(
            id: file.id ?? 1, host: "localhost", isObserver: false, ports: ports,
            arePortsChosen: true)
        adopt(file, &server)
        notes.append(
            "\(file.path) belongs to a standalone server. To continue with its data: stop the "
                ++ "server, then \(run: .up, "SPEC"). To have three servers after that: "
                ++ "\(run: .scale, 3)")
        var spec = EnsembleSpec(
            name: name, runtime: .process, config: entries(of: file), servers: [server])
        // The clients can be on any machine.
        if file.configuration.clientPortAddress == nil { spec.listen = "0.0.0.0" }
        return EnsembleImport(spec: spec, notes: notes)
    }

    private func checkIDs() throws(LauncherError) {
        guard files.count > 1 else { return }
        if let file = files.first(where: { $0.id == nil }) {
            throw LauncherError(
                .wrong,
                "\(file.path) does not show its server id: there is no myid in its dataDir "
                    + "(\(file.configuration.dataDirectory)) or beside it. Copy the server's myid "
                    + "to one of these places")
        }
        for (place, file) in files.enumerated() {
            guard let other = files[..<place].first(where: { $0.id == file.id }) else { continue }
            throw LauncherError(
                .wrong,
                "\(other.path) and \(file.path) both belong to server \(file.id ?? 0), according "
                    + "to their myid files")
        }
    }

    /// Returns the members of the highest version; files of the same version must agree.
    private mutating func newestMembership() throws(LauncherError) -> Membership {
        guard var newest = files.first else {
            throw LauncherError(.misused, "name at least one zoo.cfg")
        }
        for file in files.dropFirst() where file.membership.version > newest.membership.version {
            newest = file
        }
        for file in files where file.membership.version < newest.membership.version {
            notes.append("\(file.path) has older members than \(newest.path). They are ignored")
        }
        var membership = newest.membership
        for file in files where file.membership.version == membership.version {
            try merge(file, into: &membership, of: newest)
        }
        return membership
    }

    /// Completes the members with another file of the same version.
    ///
    /// A server's own file may have a wildcard address, where the other files have the server's
    /// name.
    private func merge(
        _ file: ConfigurationFile, into membership: inout Membership, of newest: ConfigurationFile
    ) throws(LauncherError) {
        func disagree(_ id: ServerID) -> LauncherError {
            LauncherError(
                .wrong, "\(newest.path) and \(file.path) do not agree about server.\(id)")
        }
        for id in Set(membership.members + file.membership.members).map(\.id).sorted() {
            guard let place = membership.members.firstIndex(where: { $0.id == id }),
                let other = file.membership.member(id)
            else { throw disagree(id) }
            var own = membership.members[place]
            if own.hasWildcard {
                (own.quorum.host, own.election.host) = (other.quorum.host, other.election.host)
            }
            if own.client == nil { own.client = other.client }
            let isSame =
                own.quorum.port == other.quorum.port && own.election.port == other.election.port
                && own.role == other.role && own.further.count == other.further.count
                && (other.hasWildcard || own.quorum.host == other.quorum.host)
                && (other.client == nil || own.client?.port == other.client?.port)
            guard isSame else { throw disagree(id) }
            membership.members[place] = own
        }
    }

    /// Returns the file of a server; nil if there is none.
    ///
    /// A single file applies to all servers, except to those that share a host.
    private func file(of id: Int) -> ConfigurationFile? {
        guard files.count == 1, let only = files.first, only.id != id else {
            return files.count == 1 ? files.first : files.first { $0.id == id }
        }
        let host = only.membership.member(ServerID(Int64(id)))?.quorum.host
        return only.membership.members.count { $0.quorum.host == host } == 1 ? only : nil
    }

    private mutating func noteUnknown(_ servers: [ServerSpec]) {
        let ids = servers.map(\.id).filter { file(of: $0) == nil }
        guard files.count == 1, let only = files.first, !ids.isEmpty else { return }
        notes.append(
            "server \(ids.map(String.init).joined(separator: ", ")): the data directory and the "
                ++ "admin port are not in \(only.path), because several servers share a host. Name "
                ++ "the zoo.cfg of each server")
    }

    private func clientPort(of member: Member) throws(LauncherError) -> Int {
        let id = Int(member.id.rawValue)
        if let port = file(of: id)?.configuration.clientPort { return Int(port) }
        if let secure = member.secureClient {
            throw LauncherError(
                .wrong,
                "server \(id) has only a port for clients with TLS, \(secure.port). aviary also needs "
                    + "a port without TLS. It can be closed to other hosts: end the server.\(id) "
                    + "line with ';127.0.0.1:2181;\(secure.port)'")
        }
        throw LauncherError(
            .wrong,
            "no file has the client port of server \(id). Name the zoo.cfg of that server, too, "
                + "or add ';PORT' at the end of its server.\(id) line")
    }

    // MARK: Settings

    /// Keys that have their own place in a spec, or that the launcher writes itself.
    private static let places: Set<String> = [
        "dataDir", "dataLogDir", "clientPort", "secureClientPort",
        "admin.serverPort", "metricsProvider.httpPort", "peerType", "dynamicConfigFile",
    ]

    /// Returns the other keys of a file, each once, in the order of the file.
    private func entries(of file: ConfigurationFile) -> [ConfigEntry] {
        let all = file.configuration.entries
        var last: [String: PropertiesFile.Entry] = [:]
        for entry in all { last[entry.key] = entry }
        return all.filter { entry in
            last[entry.key] == entry && !Membership.isKey(entry.key)
                && !ConfigurationImport.places.contains(entry.key) && entry.isForSpec
        }.map { ConfigEntry(key: $0.key, value: $0.text) }
    }

    private mutating func commonEntries() -> [ConfigEntry] {
        for file in files {
            for entry in file.configuration.entries
            where !entry.isForSpec && !Membership.isKey(entry.key) {
                notes.append("\(file.path):\(entry.line): \(entry.key) is left out")
            }
        }
        guard let first = files.first else { return [] }
        let others = files.dropFirst().map { entries(of: $0) }
        return entries(of: first).filter { entry in others.allSatisfy { $0.contains(entry) } }
    }

    private func complete(_ server: inout ServerSpec, common: [ConfigEntry]) {
        guard let file = file(of: server.id) else { return }
        adopt(file, &server)
        server.config = entries(of: file).filter { !common.contains($0) }
    }

    /// Returns the folder that a server uses for this path.
    ///
    /// Apache ZooKeeper reads zoo.cfg as ISO 8859-1, so its data may be in a folder of another name.
    private static func folder(_ path: String) -> String {
        func hasData(_ path: String) -> Bool {
            (try? POSIXFileSystem().exists(path + "/version-2")) ?? false
        }
        let former = FileText.misread(path)
        return former != path && !hasData(path) && hasData(former) ? former : path
    }

    /// Copies the directories and ports that belong to this server alone.
    private func adopt(_ file: ConfigurationFile, _ server: inout ServerSpec) {
        let configuration = file.configuration
        server.dataDir = ConfigurationImport.folder(configuration.dataDirectory)
        if configuration.logDirectory != configuration.dataDirectory {
            server.dataLogDir = ConfigurationImport.folder(configuration.logDirectory)
        }
        func port(_ key: String) -> Int? {
            configuration.entries.last { $0.key == key }.flatMap { Int($0.text) }
        }
        server.ports.admin = port("admin.serverPort").flatMap { $0 > 0 ? $0 : nil }
        server.ports.secureClient = port("secureClientPort") ?? server.ports.secureClient
        server.ports.metrics = port("metricsProvider.httpPort")
    }
}

extension Member {
    fileprivate var hasWildcard: Bool { quorum.isWildcard }
}

extension PropertiesFile.Entry {
    /// The value without the spaces that a server drops.
    fileprivate var text: String { PropertiesFile.unescaped(escaped.value) }

    /// Whether a spec can contain the entry.
    fileprivate var isForSpec: Bool {
        KnownKeys.isKnown(key)
            && text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7F }
    }
}
