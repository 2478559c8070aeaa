internal import AviaryRecords
internal import Configuration
import Ensembles
internal import ServerHosts
internal import ServerProbes
internal import Storage
import SystemCalls

/// Collects the facts about the servers of an ensemble, on all hosts, for the doctor.
///
/// A visit changes nothing. It only writes a file of a few kilobytes to measure the disk, and
/// deletes it.
struct DoctorVisit {
    private let ensemble: ManagedEnsemble
    /// Whether the visit only reads, because it is repeated while the ensemble works.
    ///
    /// It does not measure disks, and does not try whether the ports of stopped servers are free: a
    /// server that starts at this moment would find its port in use.
    private let isPassive: Bool

    init(_ ensemble: ManagedEnsemble, isPassive: Bool = false) {
        self.ensemble = ensemble
        self.isPassive = isPassive
    }

    /// Collects the present facts.
    func facts() throws -> DoctorFacts {
        let status = ensemble.status()
        let lags = status.lags { ensemble.status() }
        // After an interrupted change, running servers may still need the settings of the desired
        // spec.
        let wanted = try ensemble.folder.state.wanted ?? ensemble.spec
        let spec = ensemble.spec.adoptingSettings(of: wanted)
        let given = ensemble.state.given(of: ensemble.spec)
        let servers = ensemble.servers.map { folder in
            var facts = observe(folder)
            if facts.unreachable == nil {
                let server = spec.servers.first { $0.id == facts.id } ?? folder.server
                let desired = ServerFolder(server, of: spec, in: ensemble.folder.path, given: given)
                let pending = desired.pendingChanges
                // A change can have restarted this server with its new settings already.
                facts.editedKeys = facts.editedKeys.filter(desired.editedKeys.contains)
                if facts.isRunning { facts.pending = pending }
                // Settings that wait for a restart also differ from the spec, but they are no edits
                // by hand.
                facts.editedKeys.removeAll { key in
                    pending.contains { $0.key == key } || ensemble.spec.tlsStage != wanted.tlsStage
                }
            }
            if let seen = status.servers.first(where: { $0.id == facts.id }) {
                facts.adopt(seen, lag: lags[facts.id])
            }
            return facts
        }
        var facts = DoctorFacts(
            ensemble: ensemble.folder.name,
            wanted: try wanted.membership(), servers: servers)
        facts.identityPath = ensemble.folder.identityPath
        facts.identity = ensemble.state.identity
        facts.committed = committed(status.leader)
        facts.hasBegun = (try? ensemble.hasBegun()) ?? false
        facts.isChangeInterrupted = ensemble.hasOpenChange && !ensemble.isChanging
        facts.isRestoreInterrupted = ensemble.state.hasOpenRestore && !ensemble.isChanging
        facts.openRecovery = ensemble.state.openRecovery
        facts.specOnRecord = ensemble.state.staleSpecFile == nil ? ensemble.state.specFile : nil
        facts.hasUnknownObserver = status.hasUnknownObserver
        facts.isQuorumUnknown = status.isQuorumUnknown
        facts.treeGroups = status.treeGroups()
        facts.findReached(ensemble.servers)
        facts.canGrow = ensemble.spec.runtime != .ssh
        if ensemble.spec.runtime == .process {
            facts.openFilesMax =
                status.servers.compactMap(\.openFilesMax).min() ?? OwnProcess.openFilesCeiling
        }
        if ensemble.state.credential != nil {
            let file = ensemble.folder.credentialPath
            facts.credentialFile = file
            facts.isCredentialPublic = MachineProbe.isOpenToOthers(file)
        }
        return facts
    }

    /// Returns the members that the leader shows in its answer to `conf`.
    private func committed(_ leader: ServerStatus?) -> Membership? {
        guard let leader,
            let folder = ensemble.servers.first(where: { $0.server.id == leader.id })
        else { return nil }
        return ProbeAddress.ask("conf", [folder.clientPlace])[0].flatMap(Membership.shown)
    }

    // MARK: One server

    private func observe(_ folder: ServerFolder) -> ServerFacts {
        var facts = ServerFacts(id: folder.server.id, directory: folder.path)
        facts.host = folder.server.host
        let process = ServerProcess(folder)
        let pid = process.pid
        facts.isRunning = pid != nil
        facts.unreachable = pid == nil ? folder.host.problem : nil
        guard facts.unreachable == nil else { return facts }
        if let usage = pid.flatMap({ folder.host.usage(of: folder, $0) }) {
            (facts.isPaused, facts.age) = (usage.isPaused, usage.ageSeconds)
        }
        facts.isStoppedOnPurpose = folder.isStoppedOnPurpose
        readConfiguration(of: folder, &facts)
        readData(of: folder, &facts)
        facts.addresses = folder.host.addresses(of: folder.server.host)
        facts.clock = folder.host.clock
        facts.binary = folder.server.binary
        guard !facts.isRunning else { return facts }
        facts.failure = folder.failureToStart
        facts.damage = damage(of: folder) ?? facts.failure.flatMap { StorageError.damage(in: $0) }
        guard !isPassive else { return facts }
        facts.takenPorts = folder.host.taken(folder.server.ports).map { taken in
            var taken = taken
            taken.holder = EnsembleHome.holder(of: taken.port, beside: ensemble.folder)
            return taken
        }
        return facts
    }

    private func readConfiguration(of folder: ServerFolder, _ facts: inout ServerFacts) {
        guard let text = read(folder.configurationPath, folder) else {
            facts.hasConfiguration = false
            facts.hasSnapshot = true
            return
        }
        let parsed = ServerConfiguration.parse(text, file: folder.configurationPath)
        facts.settings = parsed.configuration
        facts.problems = parsed.problems
        facts.editedKeys = folder.editedKeys
        facts.membersFile = parsed.configuration.dynamicConfigFile
        guard let file = parsed.configuration.dynamicConfigFile else {
            facts.members = parsed.configuration.membership
            return
        }
        facts.members = read(file, folder).flatMap { try? DynamicFile.parse($0, file: file) }
    }

    private func readData(of folder: ServerFolder, _ facts: inout ServerFacts) {
        facts.data = folder.host.inspect(folder.dataDirectory, measuresSpeed: !isPassive)
        facts.logs =
            folder.server.dataLogDir.map { folder.host.inspect($0, measuresSpeed: !isPassive) }
            ?? facts.data
        if let line = read(folder.dataDirectory + "/myid", folder) {
            let first = line.split(separator: "\n", omittingEmptySubsequences: false).first ?? ""
            facts.myID = Int(first).map(MyIDFact.id) ?? .unreadable(String(first))
        } else {
            facts.myID = .missing
        }
        let snapshots = folder.dataDirectory + "/version-2"
        let logs = facts.logs.path + "/version-2"
        facts.hasSnapshot = names(in: snapshots, folder).contains { $0.hasPrefix("snapshot.") }
        facts.hasLog = names(in: logs, folder).contains { $0.hasPrefix("log.") }
        facts.acceptedEpoch = epoch(snapshots + "/acceptedEpoch", folder)
        facts.currentEpoch = epoch(snapshots + "/currentEpoch", folder)
    }

    /// Returns what is wrong with the snapshots of a stopped server; nil if it can start from them.
    private func damage(of folder: ServerFolder) -> String? {
        let problem = Recovery.problem(
            ofSnapshotsIn: folder.dataDirectory + "/version-2", of: folder.fileSystem)
        guard let problem, problem.code == .damaged else { return nil }
        return "\(problem.path): \(problem.message)"
    }

    // MARK: Files

    private func names(in directory: String, _ folder: ServerFolder) -> [String] {
        (try? folder.fileSystem.list(directory)) ?? []
    }

    private func read(_ path: String, _ folder: ServerFolder) -> String? {
        folder.text(of: path)
    }

    private func epoch(_ path: String, _ folder: ServerFolder) -> Int? {
        read(path, folder).flatMap { Int($0.prefix { $0.isNumber }) }
    }
}
