import AviaryJute
import AviaryRecords
import Configuration
import Messages
import ServerHosts
package import Specs
import Storage
import SystemCalls

/// What a machine without the state, or without a part of it, can learn from the servers' own files.
package struct Adoption {
    private let folder: EnsembleFolder
    private var name: String { folder.name }
    private var path: String { folder.path }

    package init(_ folder: EnsembleFolder) { self.folder = folder }

    /// Takes a lost identity from the servers.
    func findIdentity() throws {
        let state = try folder.state
        guard state.identity == nil else { return }
        let servers = state.serverFolders.sorted { $0.currentEpoch ?? 0 > $1.currentEpoch ?? 0 }
        let found = servers.compactMap(\.configuredIdentity).first {
            $0 != state.recovery?.identity
        }
        if let found { try folder.store.update { $0.identity = $0.identity ?? found } }
    }

    /// Replaces the state by that with these files, unless it belongs to another ensemble of this name.
    func replaceState(by files: StateTexts, _ change: (StateReading) throws -> StateTexts) throws {
        let known = try StateReading(files.withoutSecrets, in: folder).state.identities
        try folder.store.makeFolder()
        let lock = try ChangeLock.local("record.lock", of: folder, for: "attach")
        defer { lock.release() }
        if try !folder.store.exists() { try LauncherFile.write("", to: folder.attachedPath) }
        try folder.store.commit {
            if $0.state.spec == nil || known.contains($0.state.identity ?? "") {
                return try change($0)
            }
            throw LauncherError(
                "this machine has another ensemble with the name \(name), in \(path). Move that "
                    + "folder away, or add --dir DIR")
        }
    }

    /// Returns the server with the newest list of members on the hosts of a spec, whatever ids the spec has.
    private func newestServer(on spec: EnsembleSpec) -> ServerFolder? {
        let named = ServerFolder.all(of: spec, in: path)
        named.connect()
        let all = named.flatMap { files -> [ServerFolder] in
            let ids = ((try? files.fileSystem.list(files.ensemblePath)) ?? []).compactMap {
                Int($0)
            }
            return ids.map { id in
                var server = files.server
                server.id = id
                return ServerFolder(server, of: spec, in: path)
            }
        }
        let versions = all.compactMap { server in server.members.map { (server, $0.version) } }
        return versions.max { $0.1 < $1.1 }?.0
    }

    /// Lets a spec take the servers in a folder that has lost its own, and refuses a new ensemble on used hosts.
    package func claimServers(for spec: EnsembleSpec, file: String?) throws {
        try requireUnusedHosts(of: spec, file: file)
        if spec.runtime != .ssh, let found = newestServer(on: spec) {
            guard file != nil else {
                throw LauncherError(
                    "\(path) has servers, but has lost their settings. Name the spec: \(run: .up, "SPEC")"
                        as Message)
            }
            let spec = try configured(spec.closedByDefault(), like: found)
            try folder.store.update { $0.spec = spec }
            return try findIdentity()
        }
        try refuseRunningServers(of: spec)
        try forgetRecords(on: spec)
    }

    /// Throws if the hosts of a spec have this ensemble.
    private func requireUnusedHosts(of spec: EnsembleSpec, file: String?) throws {
        guard spec.runtime == .ssh, let found = newestServer(on: spec) else { return }
        throw LauncherError(
            "\(name) exists already: \(found.server.host) has \(found.path). Nothing was changed. "
                ++ "To operate it from this machine: \(run: .attach, file ?? "SPEC", "--key", "FILE"). "
                ++ "If the key is lost, use --without-key. If those files are only left over, move them away"
        )
    }

    /// Does the same, but copies no program to hosts that lack the ensemble.
    package func requireKnown(_ spec: EnsembleSpec, file: String) throws {
        let servers = ServerFolder.all(of: spec, in: path)
        guard servers.anyHostHasEnsemble else { return }
        try requireUnusedHosts(of: spec, file: file)
    }

    /// Keeps a new ensemble from the data directories of servers that another tool runs.
    private func refuseRunningServers(of spec: EnsembleSpec) throws {
        for files in ServerFolder.all(of: spec, in: path)
        where spec.runtime == .ssh && files.server.dataDir != nil {
            guard !files.hasNoData, ServerProcess(files).pid == nil,
                files.host.taken(files.server.ports).contains(where: { $0.name == "client" })
            else { continue }
            throw LauncherError(
                "\(files.server.host) has data in \(files.dataDirectory), and a server at port \(files.server.ports.client). Nothing was changed. "
                    ++ "To let the launcher run those servers: \(run: .adopt, spec.connectString, "--ensemble", name)"
            )
        }
    }

    private func forgetRecords(on spec: EnsembleSpec) throws {
        for host in RecordHost.all(of: spec, in: folder) where try host.read() != nil {
            // The key may turn up again.
            let (fileSystem, parent) = (host.remote.fileSystem, host.home + "/record")
            // `attach` knows a record by the end of its name.
            let end = "-" + SealedRecord.fileName
            let taken = try fileSystem.list(parent).map { $0.replacing(end, with: "") }
            try SetAside.move(
                host.path(SealedRecord.fileName), into: parent,
                as: SetAside.freeName("former", among: taken) + end, in: fileSystem)
        }
    }

    /// Takes the identity and the members from the hosts, and all other settings from the spec.
    ///
    /// The folder then has no password, no CA and no key. No server changes.
    package func adopt(_ spec: EnsembleSpec) throws {
        // With the key, this folder may only be behind.
        _ = try? SharedRecord(folder).synchronize()
        let hosts = RecordHost.all(of: spec, in: folder)
        guard hosts.areEnough, let newest = newestServer(on: spec),
            let identity = newest.configuredIdentity
        else {
            let text = "too few hosts of the spec answer and have a server of \(name)"
            throw LauncherError(
                .unreachable,
                ([text] + hosts.compactMap(\.remote.problem)).joined(separator: "\n  "))
        }
        let records = try hosts.compactMap { SealedRecord(try $0.read()) }
        try requireNoOwner(of: records, on: hosts)
        let plain = records.max(by: SealedRecord.isOlder)?.plain.withoutSecrets ?? [:]
        let files = try StateReading(plain, in: folder).texts {
            $0.spec = try configured(spec, like: newest)
            $0.identity = identity
            $0.hasBegun = true
        }
        try replaceState(by: files) { reading in
            // Older backups need it.
            if let key = reading.state.recoveryKey {
                try LauncherFile.write(key.text, to: folder.recoveryKeyPath + ".former")
            }
            return try reading.texts { $0.recoveryKey = nil }.taking(
                files, of: nil, login: files.login)
        }
        try forgetRecords(on: spec)
    }

    /// Returns the spec with the servers' real ports and folders; it must have their members.
    private func configured(_ spec: EnsembleSpec, like newest: ServerFolder) throws -> EnsembleSpec
    {
        guard spec.tls != nil || newest.startedStage == .off else {
            throw LauncherError(
                .wrong, "the servers of \(name) have TLS. Name a spec with the key tls")
        }
        let members = newest.members?.members ?? []
        let found = members.map { "{id: \($0.id), host: \($0.quorum.host)}" }
        guard Set(found) == Set(spec.servers.map { "{id: \($0.id), host: \($0.host)}" }) else {
            throw LauncherError(
                .wrong,
                "the members of \(name) are \(found.joined(separator: ", ")). Write exactly these "
                    + "into the spec, and type the same again")
        }
        var spec = spec
        spec.serviceUser = newest.hasStartedAsServiceUser ? true : nil
        for (place, server) in ServerFolder.all(of: spec, in: path).enumerated() {
            spec.servers[place] = server.asConfigured(
                members.first { $0.id.number == server.server.id })
        }
        return spec
    }

    private func requireNoOwner(of records: [SealedRecord], on hosts: [RecordHost]) throws {
        let recoveryKey = try folder.state.recoveryKey
        guard !records.contains(where: { $0.open(with: recoveryKey) != nil }) else {
            // The key is of no use if the record has missed the servers' CA.
            if try !CertificateKeeper(folder).isAuthorityOfServers(),
                try ManagedEnsemble(folder).supervisorElsewhere == nil,
                HostLock.holder(of: ChangeLock.fileName, on: hosts) == nil
            {
                return
            }
            throw LauncherError(
                .misused, "this machine has the key of \(name): \(folder.recoveryKeyPath)")
        }
        for file in [ChangeLock.fileName, HostLock.supervisor] {
            guard let holder = HostLock.holder(of: file, on: hosts) else { continue }
            throw LauncherError(
                "\(holder.name) operates \(name), so that machine has the file recovery-key. Use it "
                    + "with --key")
        }
    }
}

extension ServerFolder {
    var configured: PropertiesFile { PropertiesFile(text(of: configurationPath) ?? "") }

    /// The ensemble that the server's zoo.cfg names.
    var configuredIdentity: String? { configured["aviary.ensemble"]?.value }

    /// Returns the server with the directories and the ports that it really has.
    fileprivate func asConfigured(_ member: Member?) -> ServerSpec {
        var server = server
        let file = configured
        if let directory = file["dataDir"]?.value {
            server.dataDir = directory == path + "/data" ? nil : directory
            server.dataLogDir = file["dataLogDir"]?.value
        }
        server.ports.admin = file["admin.serverPort"].flatMap { Int($0.value) }
        server.ports.secureClient = file["secureClientPort"].flatMap { Int($0.value) }
        server.ports.metrics = file["metricsProvider.httpPort"].flatMap { Int($0.value) }
        guard let member else { return server }
        server.isObserver = member.role == .observer
        server.ports.quorum = Int(member.quorum.port)
        server.ports.election = Int(member.election.port)
        if let client = member.client { server.ports.client = Int(client.port) }
        return server
    }
}
