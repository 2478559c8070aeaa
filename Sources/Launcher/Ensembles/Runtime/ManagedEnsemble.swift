import Configuration
import EnsemblePlan
import Messages
package import ServerHosts
internal import ServerProbes
package import Specs
package import Storage
import SystemCalls

/// An ensemble whose servers the launcher runs.
package struct ManagedEnsemble {
    /// The state when this value has last read it; `refresh` reads it again.
    package var state: EnsembleState
    package var folder: EnsembleFolder { state.folder }
    /// The spec of the ensemble.
    package var spec: EnsembleSpec
    package let binary: String
    /// The result for edits in the spec, if the ensemble already existed.
    package private(set) var resumption: Resumption?
    /// What stands between the servers; nil if they reach each other directly.
    package var detour: (any PortDetour)?
    /// A sentence for each kind of client port that the first start has moved.
    package internal(set) var movedPorts: [String] = []

    /// Creates the ensemble of `spec`, or continues an existing one with its ports and data.
    ///
    /// This never changes the members: a spec with other servers than the ensemble is refused.
    package init(_ spec: EnsembleSpec, in folder: EnsembleFolder, binary: String) throws {
        let state = try folder.state
        self.state = state
        self.binary = binary
        self.spec = spec
        guard let known = state.spec else { return }
        guard spec.runtime == known.runtime else {
            throw LauncherError(
                "ensemble \(folder.name) has runtime \(known.runtime), but the spec has "
                    + "\(spec.runtime). The runtime of an ensemble cannot be changed. Give the "
                    + "spec another name ('ensemble: NAME', or --ensemble NAME)")
        }
        let named = state.meaning(of: spec, known)
        guard named.servers.map(\.id) == known.servers.map(\.id) else {
            throw LauncherError(
                "ensemble \(folder.name) has the servers \(known.servers.idText), and the "
                    ++ "spec has \(spec.servers.idText). Start the existing servers: "
                    ++ "'\(run: .up, "--ensemble", folder.name)'. Then change them: "
                    ++ "'\(run: .apply, "SPEC")'. Or give the spec another name ('ensemble: "
                    ++ "NAME', or --ensemble NAME)")
        }
        let resumption = try Resumption(named, known) {
            ManagedEnsemble.find(known.reached(like: named), in: state)
        }
        self.spec = resumption.spec
        self.resumption = resumption
    }

    /// Creates the ensemble of `spec` for a check, without a comparison with its record.
    package init(checking spec: EnsembleSpec, in state: EnsembleState) {
        self.state = state
        self.binary = ""
        self.spec = spec
    }

    /// Reads an existing ensemble, for work that starts no server.
    package init(_ folder: EnsembleFolder) throws {
        let state = try folder.state
        self.init(checking: try state.requireSpec(), in: state)
    }

    private static func find(_ known: EnsembleSpec, in state: EnsembleState) -> Resumption.Found {
        let folder = state.folder
        let servers = ServerFolder.all(of: known, in: folder.path)
        servers.connect()
        return Resumption.Found(
            isAnyRunning: servers.contains { ServerProcess($0).pid != nil },
            hasMembers: state.hasBegun
                || servers.contains {
                    ((try? $0.membersOfServer(in: $0.fileSystem)) ?? nil) != nil
                },
            hasData: { directory in
                servers.contains {
                    (try? $0.fileSystem.exists(directory + "/version-2")) ?? false
                }
            },
            hasFiles: { edited in
                ServerFolder.all(of: edited, in: folder.path).allSatisfy {
                    (try? $0.fileSystem.exists($0.configurationPath)) ?? false
                }
            })
    }

    /// The servers of the ensemble.
    package var servers: [ServerFolder] {
        let given = state.given(of: spec)
        return spec.servers.map {
            ServerFolder($0, of: spec, in: folder.path, given: given)
        }
    }

    /// Whether another command changes the members or restarts them one by one; that command takes care
    /// of them.
    package var isChanging: Bool {
        isChangingHere
            || HostLock.holder(of: ChangeLock.fileName, on: RecordHost.all(of: spec, in: folder))
                != nil
    }

    /// The same for the commands of this machine; no host can delay the answer.
    package var isChangingHere: Bool {
        FileLock.holder(of: "\(folder.path)/\(ChangeLock.fileName)") != nil
    }

    /// Whether a change on record has steps left.
    package var hasOpenChange: Bool {
        guard let wanted = state.wanted else { return false }
        return state.spec != wanted || wanted.runtime == .ssh
            || state.serverFolders.contains { server in
                ((try? server.fileSystem.exists(server.joiningPath)) ?? false)
                    || ServerProcess(server).pid != nil && server.startedStage != wanted.tlsStage
            }
    }

    /// Reads the state again, with the spec that a change has saved.
    package mutating func refresh() throws {
        state = try folder.state
        spec = state.spec ?? spec
    }

    /// Asks the servers for their present state.
    package func status() -> EnsembleStatus {
        servers.connect()
        let now = MonotonicClock.seconds()
        var status = EnsembleStatus(
            name: folder.name, servers: ServerStatus.ask(servers), time: now)
        status.backup = backupReport
        // During a restore, a server can be without data for a moment.
        if status.leader == nil, state.hasBegun, !state.hasOpenRestore {
            status.withoutData = zip(servers, status.servers)
                .filter { $1.mode == nil && $1.problem == nil && $0.hasNoData }.map(\.1.id)
        }
        return status
    }

    /// Starts every server that does not run, with ports that no other process can take from it.
    ///
    /// On the first start, ports that the spec does not choose may move. From then on they stay the
    /// same.
    ///
    /// - Returns: The ids of the servers that did not run before.
    @discardableResult
    package mutating func start() throws -> [Int] {
        let isNew = try folder.state.spec == nil
        do { return try startStopped(isNew: isNew) } catch {
            if isNew, spec.runtime != .ssh { forgetBeginning() }
            throw error
        }
    }

    private mutating func startStopped(isNew: Bool) throws -> [Int] {
        var sockets: [Int: [(name: String, socket: PortReservation)]] = [:]
        defer {
            for each in sockets.values.joined() { each.socket.close() }
        }
        servers.connect()
        try require()
        try settleHistory()
        try settleFormerServers()
        var clients = isNew ? reserveClientPorts() : [:]
        defer { for socket in clients.values { socket.close() } }
        for place in spec.servers.indices {
            let server = spec.servers[place]
            let own = ServerFolder(server, of: spec, in: folder.path)
            guard ServerProcess(own).pid == nil else {
                try release(own)
                continue
            }
            sockets[server.id] = try reserve(
                place, mayMove: isNew && !server.arePortsChosen,
                client: clients.removeValue(forKey: place))
        }
        // A host that cannot be reached may have a history, but not if no server was ever started.
        let isNewHistory = isNew && !state.hasBegun ? true : (try? !hasBegun()) ?? false
        // Running servers do not know a new credential, so create one only if all servers start.
        let startsAll = sockets.count == spec.servers.count && (isNew || unreachable().isEmpty)
        state = try folder.store.update {
            $0.begin(spec, startsAll: startsAll)
            if !isNewHistory { $0.hasBegun = true }
        }
        forgetRemovedBackup()
        // A host that cannot be reached does not prevent the start of servers on other hosts.
        var failures: [String] = []
        var written: [ServerFolder] = []
        for server in servers where sockets[server.server.id] != nil {
            do {
                if isNewHistory { try server.permitBeginning(in: server.fileSystem) }
                try server.write(in: server.fileSystem)
                written.append(server)
            } catch {
                guard server.host.isRemote else { throw error }
                failures.append("server \(server.server.id): \(error.path) \(error.message)")
            }
        }
        var started: [Int] = []
        for server in written {
            do {
                try launch(server, sockets[server.server.id] ?? [])
                started.append(server.server.id)
            } catch {
                guard server.host.isRemote else { throw error }
                failures.append(String(describing: error))
            }
        }
        guard failures.isEmpty else {
            throw LauncherError(
                (["not all servers of \(folder.name) were started:"] + failures)
                    .joined(separator: "\n  "))
        }
        return started
    }

    /// Whether the ensemble ever had a leader.
    ///
    /// The first leader gives the configuration its version, and the zoo.cfg of every server names
    /// it. That remains even if the data was in another place and is gone.
    package func hasBegun() throws(StorageError) -> Bool {
        if state.hasBegun { return true }
        for server in servers where try server.membersOfServer(in: server.fileSystem) != nil {
            return true
        }
        return false
    }

    private var missingImage: String? {
        guard spec.runtime == .docker, spec.image == nil else { return nil }
        return "runtime: docker needs an image. Write 'docker: {image: aviary}' into the spec"
    }

    /// Checks that all binaries or images are available, before any server starts.
    func require() throws(LauncherError) {
        var known: Set<String> = []
        if let missingImage { throw LauncherError(.wrong, missingImage) }
        for server in servers {
            let source = server.server.binary ?? spec.image ?? binary
            if known.insert(source).inserted { try server.host.require(source) }
        }
    }

    /// Returns why the servers that do not run could not start now.
    ///
    /// Nothing is started, and no port stays reserved. `knownPorts` are known to be taken.
    package func obstacles(knownPorts: Set<Int>) -> [String] {
        var trial = self
        let servers = servers
        if spec.runtime == .ssh { return servers.hostObstacles }
        var found: [String] = []
        func note(_ text: String) { if !found.contains(text) { found.append(text) } }
        if let missingImage { note(missingImage) }
        let isNew = state.spec == nil
        for (place, server) in servers.enumerated() {
            guard ServerProcess(server).pid == nil else { continue }
            if let problem = server.host.problem {
                note(problem)
                continue
            }
            do throws(LauncherError) {
                let mayMove = isNew && !server.server.arePortsChosen
                for each in try trial.reserve(place, mayMove: mayMove) { each.socket.close() }
            } catch {
                if knownPorts.isDisjoint(with: server.server.ports.ofTheEnsemble) {
                    note(error.description)
                }
            }
            if spec.runtime == .process,
                let problem = Recovery.problem(
                    ofSnapshotsIn: server.dataDirectory + "/version-2", of: server.fileSystem)
            {
                note("server \(server.server.id): \(problem)")
            }
            if let address = server.unavailableAddress {
                note(
                    "server \(server.server.id) cannot listen for clients at "
                        + "\(HostName.bracketed(address)): this machine does not have that address. "
                        + "'ip address' lists its addresses")
            }
        }
        return found
    }

    /// Starts one server again; returns false if it already runs.
    package mutating func start(_ id: Int) throws -> Bool {
        guard let place = spec.servers.firstIndex(where: { $0.id == id }) else {
            throw LauncherError(.misused, "there is no server \(id); '\(run: .status)' lists them")
        }
        // The ensemble may have been removed: in an empty folder, the server would begin a new
        // history.
        guard !folder.store.isGone else { throw folder.removal }
        state = try folder.state
        let server = servers[place]
        guard try server.host.look(server) == nil else {
            try release(server)
            return false
        }
        try settleHistory()
        let sockets = try reserve(place, mayMove: false, isRestart: server.state == .member)
        defer { for each in sockets { each.socket.close() } }
        try server.write(in: server.fileSystem)
        try launch(server, sockets)
        return true
    }

    /// Waits until servers that have just been started answer or end, for some seconds at most.
    ///
    /// - Returns: The ids of the servers that have already ended.
    package func endedAtOnce(_ ids: [Int]) -> [Int] {
        let new = servers.filter { ids.contains($0.server.id) }
        let end = MonotonicClock.seconds() + 5
        while MonotonicClock.seconds() < end {
            ProcessEnding.reap()
            let answers = ProbeAddress.ask("srvr", new.map(\.clientPlace), milliseconds: 100)
            let isSettled = zip(new, answers).allSatisfy { server, answer in
                answer != nil || ServerProcess(server).pid == nil
            }
            if isSettled { break }
            MonotonicClock.sleep(milliseconds: 10)
        }
        return new.filter { ServerProcess($0).pid == nil }.map(\.server.id)
    }

    private func launch(
        _ server: ServerFolder, _ sockets: [(name: String, socket: PortReservation)]
    ) throws {
        try CertificateKeeper(folder).prepare(server)
        try followMove(of: server)
        if let secret = try folder.state.secret { try server.write(secret: secret) }
        // Write the stamp before the start: a command that looks in between sees no process, and
        // starts the server.
        try LauncherFile.write(server.stamp, to: server.stampPath, in: server.fileSystem)
        server.forgetReloadOffer()
        try? server.markLog()
        // A unit of systemd does not start beside the mark.
        let wasStopped = try release(server)
        do {
            try server.host.start(server, server.server.binary ?? spec.image ?? binary, sockets)
        } catch {
            if wasStopped { try? markStopped([server], areAll: false) }
            throw error
        }
    }

    /// Observes the servers repeatedly, at first often, until the condition is true.
    ///
    /// `goesOn` is called after each observation that does not end the wait.
    ///
    /// - Returns: The last observation, and whether the condition is true for it; false after
    ///   `seconds`, or if `goesOn` returns false.
    package func wait(
        seconds: Double, until isMet: (EnsembleStatus) -> Bool,
        while goesOn: (EnsembleStatus) -> Bool = { _ in true }
    ) -> (isMet: Bool, status: EnsembleStatus) {
        let begun = MonotonicClock.seconds()
        while true {
            let status = status()
            if isMet(status) {
                // If this fails, the servers' files still show that they have begun.
                if status.leader != nil { _ = try? folder.store.update { $0.hasBegun = true } }
                return (true, status)
            }
            let passed = MonotonicClock.seconds() - begun
            guard passed < seconds, goesOn(status) else { return (false, status) }
            MonotonicClock.sleep(milliseconds: passed < 2 ? 10 : 100)
        }
    }

}

extension ServerFolder {
    /// Whether the server has neither a snapshot nor a log.
    package var hasNoData: Bool {
        [dataDirectory, server.dataLogDir ?? dataDirectory].allSatisfy { directory in
            let path = directory + "/version-2"
            if (try? fileSystem.exists(path)) == false { return true }
            // A directory that this user may not read can have data.
            guard let names = try? fileSystem.list(path) else { return false }
            return !names.contains { $0.hasPrefix("snapshot.") || $0.hasPrefix("log.") }
        }
    }
}

extension [ServerSpec] {
    /// The ids as text: "1, 2 and 3".
    var idText: String {
        let ids = map { String($0.id) }
        guard let last = ids.last, ids.count > 1 else { return ids.first ?? "none" }
        return ids.dropLast().joined(separator: ", ") + " and " + last
    }
}
