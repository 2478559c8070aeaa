internal import AviaryRecords
internal import Configuration
import Ensembles
internal import ServerHosts
internal import ServerProbes
package import Specs
import SystemCalls

/// Collects the facts about servers that a spec describes: before they start, or if another tool
/// starts them.
package struct SpecVisit {
    private var spec: EnsembleSpec
    private let file: String
    private let home: EnsembleHome
    private let binary: String?

    /// Prepares a visit to the ensemble of `spec`, which was read from `file`.
    ///
    /// `binary` starts its servers. If it is given, the servers also try to read the files that
    /// their settings name.
    init(
        _ spec: EnsembleSpec, file: String, home: EnsembleHome, binary: String? = nil
    ) {
        self.binary = binary
        self.spec = spec
        self.file = file
        self.home = home
    }

    /// Collects the present facts.
    mutating func facts() async throws -> DoctorFacts {
        let found = spec.runtime == .external ? Obstacles() : prepare()
        var facts = DoctorFacts(
            ensemble: spec.name, wanted: try spec.membership(), servers: [])
        facts.specFile = file
        if spec.runtime == .external {
            facts.isExternal = true
            facts.isInPod = ProcessEnvironment["AVIARY_STATEFUL_SET"] == spec.name
            observeRunning(&facts)
            for index in facts.servers.indices where facts.servers[index].mode != nil {
                facts.servers[index].clock = await ServerClock.ask(
                    folders[index].clientPlace, adminPort: folders[index].server.ports.admin)
            }
        } else {
            facts.isPlanned = true
            if spec.runtime == .process { facts.openFilesMax = OwnProcess.openFilesCeiling }
            facts.identity = try home.folder(spec.name).state.identity
            facts.servers = folders.map { observePlanned($0) }
            rehearse(&facts)
            // A taken port that has a finding of its own is no further obstacle.
            let known = Set(facts.servers.flatMap(\.takenPorts).map(\.port))
            facts.obstacles = found.texts.filter { !known.contains($0.port ?? 0) }.map(\.text)
            if found.isStartable {
                let ensemble = try ManagedEnsemble(checking: spec, in: home.folder(spec.name).state)
                facts.obstacles += ensemble.obstacles(knownPorts: known)
            }
        }
        return facts
    }

    private struct Obstacles {
        /// Each with the port that is taken, if that is the reason.
        var texts: [(port: Int?, text: String)] = []
        /// Whether the start of the servers can be tried.
        var isStartable = false
    }

    /// Gives the spec the ids, ports and addresses of the existing ensemble.
    ///
    /// Returns why `up` would fail.
    private mutating func prepare() -> Obstacles {
        let folder = home.folder(spec.name)
        var found = Obstacles(isStartable: binary != nil)
        do {
            if let known = try folder.state.spec {
                // Other servers are no obstacle: `apply` changes the members.
                if try folder.state.servers(of: spec, differFrom: known) == nil {
                    do { _ = try ManagedEnsemble(spec, in: folder, binary: binary ?? "") } catch {
                        found.texts.append((nil, String(describing: error)))
                    }
                }
                spec = try folder.state.startable(folder.state.meaning(of: spec), known: known).spec
                for index in spec.servers.indices {
                    let server = spec.servers[index]
                    guard let old = known.servers.first(where: { $0.id == server.id }) else {
                        continue
                    }
                    spec.servers[index].ports = server.ports(after: old.ports) { $1 }
                    for port in spec.servers[index].ports.all where !old.ports.all.contains(port) {
                        guard spec.runtime == .process, MachineProbe.isTaken(port) else {
                            continue
                        }
                        let text =
                            "port \(port), a port of server \(server.id), is taken by another "
                            + "program: 'ss -tanp sport = :\(port)' shows it"
                        found.texts.append((port, text))
                    }
                    spec.servers[index].arePortsChosen = true
                }
            } else {
                // The finding about its hosts explains it.
                guard SpecVisit.problemOfHosts(spec) == nil else { return Obstacles() }
                spec = spec.closedByDefault()
            }
        } catch { return Obstacles(texts: [(nil, String(describing: error))]) }
        return found
    }

    private var folders: [ServerFolder] {
        spec.servers.map { ServerFolder($0, of: spec, in: home.path + "/" + spec.name) }
    }

    // MARK: Servers that are not started yet

    private func observePlanned(_ folder: ServerFolder) -> ServerFacts {
        var facts = ServerFacts(id: folder.server.id, directory: folder.path)
        facts.host = folder.server.host
        let parsed = ServerConfiguration.parse(
            folder.configurationText, file: folder.configurationPath)
        facts.settings = parsed.configuration
        facts.problems = parsed.problems
        // Another host would first need the program.
        facts.isRunning = spec.runtime != .ssh && ServerProcess(folder).pid != nil
        facts.data = DirectoryFacts(folder.dataDirectory)
        facts.logs = folder.server.dataLogDir.map { DirectoryFacts($0) } ?? facts.data
        // In containers and on other hosts, names, ports and disks differ from those of this
        // machine.
        guard spec.runtime == .process else { return facts }
        facts.addresses = Probe.names(of: folder.server.host)
        facts.data = MachineProbe.inspect(folder.dataDirectory, isToBeMade: true)
        facts.logs =
            folder.server.dataLogDir.map { MachineProbe.inspect($0, isToBeMade: true) }
            ?? facts.data
        facts.isOnOtherHost = !MachineProbe.isHere(folder.server.host)
        if !facts.isRunning, folder.server.arePortsChosen {
            facts.takenPorts = MachineProbe.taken(folder.server.ports).map { taken in
                var taken = taken
                taken.holder = EnsembleHome.holder(of: taken.port, beside: home.folder(spec.name))
                return taken
            }
        }
        return facts
    }

    /// Lets servers try to read the files that their settings name.
    ///
    /// Servers with the same settings read the same files, so one of them tries for all.
    private func rehearse(_ facts: inout DoctorFacts) {
        guard spec.runtime == .process, let binary else { return }
        var tried: [[ConfigEntry]] = []
        for (index, folder) in folders.enumerated() where !facts.servers[index].isRunning {
            let settings = spec.config + folder.server.config
            guard !tried.contains(settings) else { continue }
            tried.append(settings)
            let known = facts.servers[index].problems.map(\.message)
            // The launcher's own certificates do not exist before the first start.
            var rehearsed = spec
            if spec.hasOwnCA { rehearsed.tls = nil }
            let files = ServerFolder(folder.server, of: rehearsed, in: folder.launcherPath)
            facts.servers[index].problems += StartRehearsal(files, binary: binary).problems()
                .filter { problem in !known.contains { problem.message.contains($0) } }
        }
    }

    /// Returns the reason why `up` cannot start the servers of a spec here; nil if their hosts are
    /// this machine.
    package static func problemOfHosts(_ spec: EnsembleSpec) -> String? {
        guard spec.runtime == .process else { return nil }
        let others = spec.servers.filter { !MachineProbe.isHere($0.host) }
        guard !others.isEmpty else { return nil }
        return problem(ofHosts: others.map(\.host), ids: others.map(\.id))
    }

    static func problem(ofHosts hosts: [String], ids: [Int]) -> String {
        let isOne = ids.count == 1
        let names = ids.map(String.init).joined(separator: ", ")
        let places = Set(hosts).sorted().joined(separator: ", ")
        return "Server\(isOne ? "" : "s") \(names) cannot start here: \(places) "
            + "\(Set(hosts).count == 1 ? "is" : "are") not this machine. To start each server on "
            + "its host, add to the spec: runtime: ssh"
    }

    // MARK: Servers that another tool starts

    private func observeRunning(_ facts: inout DoctorFacts) {
        let spec = spec.withOwnClientAddresses
        let folders = ServerFolder.all(of: spec, in: "/dev/null")
        let status = EnsembleStatus.external(spec)
        facts.hasUnknownObserver = status.hasUnknownObserver
        facts.isQuorumUnknown = status.isQuorumUnknown
        facts.atUnknownPorts = status.servers.filter(\.isAtUnknownPort).map(\.id)
        facts.treeGroups = status.treeGroups()
        let lags = status.lags { EnsembleStatus.external(spec) }
        let texts = ProbeAddress.ask("conf", folders.map(\.clientPlace))
        facts.servers = zip(folders, texts).map { folder, text in
            var server = ServerFacts(id: folder.server.id, directory: folder.path)
            (server.host, server.memberHost) = (folder.clientHost, folder.server.host)
            server.port = folder.server.ports.client
            // With another address for clients, only the servers must know the name.
            server.addresses =
                Probe.names(of: folder.server.host) ?? Probe.names(of: server.host).map { _ in [] }
            // A server also answers that it refuses the word, or that it has no leader.
            server.hasConfiguration = text?.contains("tickTime=") == true
            server.settings = settings(text)
            server.data = DirectoryFacts(server.settings.dataDirectory)
            if let seen = status.servers.first(where: { $0.id == server.id }) {
                server.adopt(seen, lag: lags[server.id])
            }
            return server
        }
        if let leader = facts.servers.firstIndex(where: { $0.mode == "leader" }) {
            facts.committed = texts[leader].flatMap { Membership.shown(in: $0) }
        }
    }

    /// Returns the settings that a server reports; the others have their default values.
    private func settings(_ text: String?) -> ServerConfiguration {
        var settings = ServerConfiguration()
        guard let text else { return settings }
        let told = ["tickTime=", "initLimit=", "syncLimit=", "dataDir="]
        let lines = text.split(separator: "\n").filter { line in
            told.contains { line.hasPrefix($0) }
        }
        settings =
            ServerConfiguration.parse(lines.joined(separator: "\n"), file: "conf").configuration
        // The server has just answered one of these words.
        settings.fourLetterWords = "*"
        return settings
    }
}
