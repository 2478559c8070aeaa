import AviaryJute
package import AviaryRecords
import Configuration
package import EnsemblePlan
package import Specs
package import Storage

/// The files that a server is started from, made from the spec.
package struct ServerFolder: Sendable {
    /// The absolute path: `<ensemble>/<id>`.
    package let path: String
    /// The server that the files are for.
    package let server: ServerSpec
    package let spec: EnsembleSpec
    /// The place where the server runs.
    package let host: any ServerHost
    /// The folder of the ensemble on the launcher's machine.
    package let launcherPath: String
    /// Settings that the launcher gives every server of its own ensembles.
    ///
    /// Empty for files of servers that the user starts, because aviary does not change those.
    let given: [ConfigEntry]

    /// Creates the folder of `server` in the ensemble's folder.
    package init(
        _ server: ServerSpec, of spec: EnsembleSpec, in folder: String,
        given: [ConfigEntry] = []
    ) {
        self.init(
            server, of: spec, in: folder, given: given,
            at: Hosts.host(of: server, in: spec, folder: folder))
    }

    private init(
        _ server: ServerSpec, of spec: EnsembleSpec, in folder: String, given: [ConfigEntry],
        at host: any ServerHost
    ) {
        self.host = host
        launcherPath = folder
        self.path = "\(host.home(folder))/\(server.id)"
        self.server = server
        self.spec = spec
        self.given = given
    }

    /// Returns the files of a server that the user starts, in a folder of this machine.
    package static func generated(
        _ server: ServerSpec, of spec: EnsembleSpec, in folder: String
    ) -> ServerFolder {
        var spec = spec
        let settings = (spec.config + server.config).map { "\($0.key)=\($0.value)" }
        if spec.servers.count > 1, FirstStartKey.isNeeded(beside: settings) {
            spec.config.append(ConfigEntry(key: FirstStartKey.name, value: "true"))
        }
        return ServerFolder(server, of: spec, in: folder, given: [], at: ProcessHost.shared)
    }

    /// Whether the files belong to an ensemble that aviary itself starts.
    var hasOwner: Bool { !given.isEmpty }

    /// The file system that contains the files.
    package var fileSystem: any FileSystem { host.fileSystem }
    /// The host at which clients on this machine reach the server.
    package var clientHost: String { spec.clientHost(of: server, listeningAt: clientAddress) }

    /// Returns the folders of all servers of a spec.
    package static func all(of spec: EnsembleSpec, in folder: String) -> [ServerFolder] {
        spec.servers.map { ServerFolder($0, of: spec, in: folder) }
    }

    /// The path of the server's zoo.cfg.
    package var configurationPath: String { path + "/zoo.cfg" }
    /// The path of the server's log.
    package var logPath: String { path + "/server.log" }
    /// The path of the file with the server's process id.
    package var pidPath: String { path + "/server.pid" }
    /// The path of a file that exists while the user has stopped the server and wants it to stay
    /// so.
    package var stoppedPath: String { path + "/stopped" }
    /// Whether the user has stopped the server.
    package var isStoppedOnPurpose: Bool { (try? fileSystem.exists(stoppedPath)) ?? false }
    /// The path of a file that exists until a joining server is a member.
    package var joiningPath: String { path + "/joining" }
    /// The path of the file with the settings that the server has got last.
    package var stampPath: String { ReloadFiles(beside: configurationPath).stamp }
    /// The directory for snapshots, epochs and `myid`.
    package var dataDirectory: String { server.dataDir ?? path + "/data" }

    /// Writes zoo.cfg, the dynamic file and `myid`, each atomically.
    ///
    /// A server may have changed its zoo.cfg to name a numbered dynamic file. That name stays,
    /// because the committed configuration is the truth about the members. Do not call this while
    /// the server runs, because a running server writes zoo.cfg too.
    package func write(in fileSystem: any FileSystem) throws(StorageError) {
        try makeEnsembleFolder(in: fileSystem)
        try fileSystem.makeDirectory(path)
        try fileSystem.makeDirectory(dataDirectory)
        if let logs = server.dataLogDir { try fileSystem.makeDirectory(logs) }
        try setOwner()
        try AtomicFile.write(
            Array("\(server.id)\n".utf8), to: dataDirectory + "/myid", in: fileSystem)
        let own = try membersOfServer(in: fileSystem)
        // A joining server has its own list of members. With the list of the spec it would vote at
        // once.
        let isJoining = try fileSystem.exists(joiningPath)
        if own == nil, !isJoining {
            try AtomicFile.write(
                Array(dynamicText.utf8), to: configurationPath + ".dynamic", in: fileSystem)
        }
        try writeConfiguration(membersIn: own ?? configurationPath + ".dynamic", in: fileSystem)
    }

    /// Makes the private folder of the ensemble; as the parent of another new folder, it would be open.
    func makeEnsembleFolder(in fileSystem: any FileSystem) throws(StorageError) {
        guard hasOwner else { return }
        try LauncherFile.makeDirectory(ensemblePath, in: fileSystem)
        try (fileSystem as? any PrivateFileSystem)?.makeDirectoryPrivately(ensemblePath)
    }

    /// Writes the files of a joining server: the existing members, and itself as an observer.
    ///
    /// As observers, two joining servers can never form a quorum of their own.
    package func write(toJoin committed: Membership, in fileSystem: any FileSystem)
        throws(StorageError)
    {
        try makeEnsembleFolder(in: fileSystem)
        try fileSystem.makeDirectory(path)
        try AtomicFile.write([], to: joiningPath, in: fileSystem)
        try readmit(in: fileSystem)
        let lines = ServerFolder.lines(toJoin: committed, spec.addressed(server))
        let dynamicFile = configurationPath + ".dynamic"
        try AtomicFile.write(
            Array((lines.joined(separator: "\n") + "\n").utf8), to: dynamicFile, in: fileSystem)
        let proposed = dynamicFile + ".next"
        if try fileSystem.exists(proposed) { try fileSystem.remove(proposed) }
        try writeConfiguration(membersIn: dynamicFile, in: fileSystem)
        try write(in: fileSystem)
    }

    /// Returns the member list that a joining server starts with.
    package static func lines(toJoin committed: Membership, _ server: ServerSpec) -> [String] {
        var observer = server
        observer.isObserver = true
        let others = committed.lines.filter { !$0.hasPrefix("server.\(server.id)=") }
        return (others + [line(of: observer)]).sorted()
    }

    private func writeConfiguration(
        membersIn dynamicFile: String, in fileSystem: any FileSystem
    ) throws(StorageError) {
        let text = configurationText(membersIn: dynamicFile)
        let old = try AtomicFile.read(configurationPath, in: fileSystem)
        if old != Array(text.utf8) {
            if hasOwner || LauncherFile.holdsCredential(text) {
                try LauncherFile.write(text, to: configurationPath, in: fileSystem)
            } else {
                try AtomicFile.write(Array(text.utf8), to: configurationPath, in: fileSystem)
            }
        }
    }

    /// Returns the text of a file at the server's host; nil if it is missing or cannot be read.
    package func text(of file: String) -> String? {
        (try? AtomicFile.read(file, in: fileSystem)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Returns the number at the beginning of such a file.
    func number(in file: String) -> Int? { Int(text(of: file)?.prefix(while: \.isNumber) ?? "") }

    /// The keys whose values in zoo.cfg differ from the spec; the next start restores them.
    package var editedKeys: [String] {
        guard let found = text(of: configurationPath).map({ PropertiesFile($0) }) else { return [] }
        let wanted = PropertiesFile(configurationText)
        let keys = Set((wanted.entries + found.entries).map(\.key)).subtracting([
            "dynamicConfigFile", ServerFolder.zoneKey,
        ])
        return keys.filter { key in
            let change = SettingChange(key, found[key]?.value, wanted[key]?.value)
            return change.old != change.new && !change.isOfWordsAlone
        }.sorted()
    }

    /// All settings that a running server learns by a restart or a reload.
    package var stamp: String {
        configurationText(membersIn: "")
            + (spec.clientAddress(of: server).map { "listen=\($0)\n" } ?? "")
            + (spec.tlsStage == .off ? "" : "tls=\(spec.tlsStage.name)\n")
            + source(server.binary ?? spec.image)
    }

    /// The settings that the running server has not got yet.
    package var pendingChanges: [SettingChange] {
        if let started = text(of: stampPath) {
            return SettingChange.between(stamp: started, stamp)
                .filter { !$0.isOfWordsAlone && $0.key != ServerFolder.zoneKey }.summarizingTLS()
        }
        // Launchers before the first roll left no stamp. They started servers from their own binary.
        return SettingChange.between(stamp: "", source(server.binary))
    }

    /// Returns the lines of the stamp for the roll, the user, and the binary or image.
    private func source(_ image: String?) -> String {
        let roll = "roll=\(server.rollMark ?? "")\n"
        let user = spec.serviceUser == true ? Self.userStamp : ""
        guard spec.runtime == .docker else {
            return "binary=\(server.binary ?? "")\n" + roll + user
        }
        return "image=\(image ?? "")\n" + roll
    }

    /// The epoch of the last leader that the server has followed; nil if it cannot be read.
    package var currentEpoch: Int? { number(in: dataDirectory + "/version-2/currentEpoch") }

    /// Returns the numbered dynamic file in the server's zoo.cfg; nil if it names none.
    package func membersOfServer(in fileSystem: any FileSystem) throws(StorageError) -> String? {
        guard let old = try AtomicFile.read(configurationPath, in: fileSystem) else { return nil }
        let entries = PropertiesFile(String(decoding: old, as: UTF8.self))
        guard let file = entries["dynamicConfigFile"]?.value, file.contains(".dynamic.") else {
            return nil
        }
        // The folder can have another path by now.
        let beside = "\(path)/\(file.split(separator: "/").last ?? "")"
        guard file != beside else { return file }
        return try fileSystem.exists(beside) ? beside : file
    }

    /// The member list, one member a line, sorted as plain strings.
    var dynamicText: String { ServerFolder.dynamicText(of: spec) }

    package static func dynamicText(of spec: EnsembleSpec) -> String {
        var lines = spec.servers.map { line(of: spec.addressed($0)) }
        // Apache ZooKeeper cannot start from a list that has an observer in a group.
        let voters = spec.servers.filter { !$0.isObserver }
        let groups = Dictionary(grouping: voters.filter { $0.group != nil }) { $0.group ?? 0 }
        lines += groups.map { group, servers in
            "group.\(group)=" + servers.map { String($0.id) }.joined(separator: ":")
        }
        for server in voters {
            if let weight = server.weight { lines.append("weight.\(server.id)=\(weight)") }
        }
        return lines.sorted().joined(separator: "\n") + "\n"
    }

    private static func line(of server: ServerSpec) -> String {
        let host = Endpoint(host: ByteString(server.host), port: 0).description.dropLast(2)
        let role = server.isObserver ? "observer" : "participant"
        let port = server.ports.client
        let client =
            server.clientHost.map {
                Endpoint(host: ByteString($0), port: UInt16(clamping: port)).description
            } ?? "\(port)"
        return "server.\(server.id)=\(host):\(server.ports.quorum):\(server.ports.election)"
            + ":\(role);\(client)"
    }

    /// The text of zoo.cfg: defaults, then the spec's keys, then the server's own.
    package var configurationText: String {
        configurationText(membersIn: configurationPath + ".dynamic")
    }
}
