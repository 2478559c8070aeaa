// The runtimes process, docker and ssh. Their differences are behind `ServerHost`.

import AviaryClient
import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

/// Servers that have files and a process on a host, and that the launcher starts and stops.
final class HostedRuntime: ChangeRuntime {
    let store: FolderStore
    let access: EnsembleAccess
    let binary: String
    /// Whether the servers may shut out clients that still connect without TLS.
    var dropsPlainClients = false
    /// Whether new ports may be out of reach for the other servers.
    var acceptsUnreached = false
    /// Whether this machine must reach new client ports.
    var triesClients = true
    private var isProved = false
    /// The servers that have got their new settings without a restart.
    private var reloaded: Set<ServerID> = []
    /// The servers that were up to date when the change began, with their addresses of that time.
    private(set) var healthy: [ServerSpec]?
    let mayLeaveBehind = true
    /// Until when the count of such clients waits for sessions without a connection.
    private var countDeadline: Double?

    var folder: EnsembleFolder { store.folder }
    private var record: EnsembleSpec { store.record }

    /// `binary` is the launcher's own program.
    init(_ store: FolderStore, binary: String) throws {
        self.store = store
        self.binary = binary
        // Clients must find a server before and after the change.
        let known = ServerFolder.all(of: store.record, in: store.folder.path)
        // Each connection to a lost host would wait for its timeout.
        let servers =
            known.filter { $0.host.problem == nil }.map(\.server) + store.interim.servers
            + store.desired.servers + known.compactMap(\.atCommittedAddress)
        access = EnsembleAccess(
            try ConnectString(of: servers, in: store.desired), store.credential, of: store.folder)
    }

    var ensembleStore: any EnsembleStore { store }

    /// Takes the lock, and checks that every binary or image is available before any server stops.
    func begin() throws {
        try store.begin()
        try stopLeftoversInTheWay()
        for files in ServerFolder.all(of: store.desired, in: folder.path)
        where store.desired.serviceUser == true {
            guard let reason = files.userObstacle else { continue }
            throw LauncherError(
                .wrong,
                "server \(files.server.id) cannot run as a user of its own: \(reason). Correct that, or write 'serviceUser: false' into the spec"
            )
        }
        var known: Set<String> = []
        for server in store.desired.servers {
            let source = server.binary ?? store.desired.image ?? binary
            guard known.insert(source).inserted else { continue }
            try ServerFolder(server, of: store.desired, in: folder.path).host.require(source)
        }
    }

    /// Stops the former servers that have come back with their hosts, if a new server needs one.
    private func stopLeftoversInTheWay() throws {
        let state = store.state
        let hosts = Set(store.desired.servers.map(\.host)).subtracting(record.servers.map(\.host))
        guard !hosts.isDisjoint(with: state.hostsOfLeftovers) else { return }
        try ManagedEnsemble(folder).removeLeftoversUnderLock(tell: store.tell)
    }

    func end() { store.end() }

    func tryClients(at ids: [ServerID], _ view: EnsembleView) async -> [ServerID: ClientAccess] {
        let all = ServerFolder.all(of: record, in: folder.path)
        let chosen = ids.compactMap { id in all.first { $0.server.id == id.number }.map { (id, $0) }
        }
        var security = ClientSecurity.client(of: store.state)
        // The servers may require a login by now.
        if store.desired.applications != nil { security.password = store.credential.authentication }
        let places = chosen.map { id, files in
            var security = security
            // The view has found the server at its committed address, which the record may not have.
            if view.isSynced(id) { security.isOwn = nil }
            return EnsembleObserver.clientPlace(of: files, view.committed?.member(id))
                .with(security)
        }
        let found = await ClientAccess.tried(at: places)
        return Dictionary(zip(chosen.map(\.0), found)) { first, _ in first }
    }

    func serversWithNewSettings(_ view: EnsembleView) -> Set<ServerID> {
        let old = ServerFolder.all(of: record, in: folder.path)
        let new = ServerFolder.all(
            of: record.adoptingSettings(of: store.reachable), in: folder.path)
        let changed = zip(old, new).filter { $0.stamp != $1.stamp }.map {
            ServerID(Int64($1.server.id))
        }
        return Set(changed.filter { view.isSynced($0) && view.server($0)?.isCurrent == true })
    }

    func observe(committed: Membership?) -> EnsembleView {
        ProcessEnding.reap()
        return EnsembleObserver(state: store.state).observe(
            record: record, desired: store.reachable, committed: committed)
    }

    func obstacle(_ view: EnsembleView) -> ChangePlan.Obstacle? {
        guard !isProved else { return nil }
        let serving = Set(view.synced.map(\.number))
        (isProved, healthy) = (true, record.servers.filter { serving.contains($0.id) })
        var proof = AddressProof(
            store.state, from: record, to: store.desired, serving: serving, tell: store.tell)
        (proof.acceptsUnreached, proof.triesClients) = (acceptsUnreached, triesClients)
        return proof.obstacle
    }

    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal {
        var goal = goal
        goal.interimClientPorts = store.interim.clientPorts
        goal.laterRounds = store.rounds.later
        goal.canScale = record.runtime != .ssh
        return goal
    }

    func beginNextRound() throws -> Bool {
        try store.endRound()
        guard try !store.rounds.closesNext || mayShutOutPlainClients() else { return false }
        store.beginNextRound()
        return true
    }

    /// Names the clients without TLS; returns false while clients are still connecting.
    private func mayShutOutPlainClients() throws -> Bool {
        let running = try ensemble().servers.filter { ServerProcess($0).pid != nil }
        let clients = PlainClientCount(
            ProbeAddress.ask("mntr", running.map(\.clientPlace)).map(ServerFigures.init))
        let deadline = countDeadline ?? MonotonicClock.seconds() + 15
        countDeadline = deadline
        guard clients.isComplete || MonotonicClock.seconds() > deadline else { return false }
        guard let warning = clients.warning else { return true }
        guard dropsPlainClients else {
            let command: Message = record.hasOwnCA ? " (\(run: .tlsClient, "NAME"))" : ""
            throw LauncherError(
                "\(warning). The servers accept clients with and without TLS now, at the same port. Give "
                    ++ "each client a certificate\(command), then type: \(run: .apply). To shut them out: "
                    ++ "\(run: .apply, "--drop-plain-clients")")
        }
        store.tell("\(warning). The last round shuts them out")
        return true
    }

    /// The ensemble with its present files and processes, and with the desired settings.
    func ensemble() throws -> ManagedEnsemble {
        var ensemble = try ManagedEnsemble(record, in: folder, binary: binary)
        ensemble.state.credential = store.credential
        ensemble.spec = record.adoptingSettings(of: store.reachable)
        return ensemble
    }

    /// Returns the files of a server, with the desired settings; nil if it is in no record.
    func files(of id: ServerID) -> ServerFolder? {
        try? ensemble().servers.first { $0.server.id == id.number }
    }

    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) throws -> StepOutcome {
        let isKnown = record.servers.contains { $0.id == id.number }
        if !isKnown, let server = store.interim.joiner(id.number) {
            try store.update { $0.append(server) }
        }
        var ensemble = try ensemble()
        guard let server = ensemble.servers.first(where: { $0.server.id == id.number }) else {
            throw LauncherError(
                .failed,
                "server \(id) is a member, but aviary has no files of it. Start it on its "
                    ++ "own host, or remove it: \(run: .remove, id)")
        }
        do {
            if let joining {
                for aside in try server.putAsideRemovedData(of: store.state.identity) {
                    store.tell("the data of the former server in this place is now in \(aside)")
                }
                try server.write(toJoin: joining, in: server.fileSystem)
            } else if let committed = view.committed, let wanted = committed.member(id),
                let own = server.members?.member(id), own.role == wanted.role, own != wanted
            {
                // Its address has changed while it was down.
                try server.writeAddresses(of: committed, withPorts: true)
            }
            _ = try ensemble.start(id.number)
        } catch {
            // A new server that never ran is no part of the ensemble.
            if !isKnown { try store.update { $0.removeAll { $0.id == id.number } } }
            throw error
        }
        return .done
    }

    func stop(_ id: ServerID, _ view: EnsembleView) throws -> StepOutcome {
        try ensemble().stop([id.number])
        return .done
    }

    func restart(_ id: ServerID, _ view: EnsembleView) throws -> StepOutcome {
        var ensemble = try ensemble()
        try ensemble.requireRestartable(id.number)
        try ensemble.stop([id.number], restarting: true)
        do {
            if try ensemble.start(id.number) { return .done }
        } catch {
            guard files(of: id) != nil else { throw error }
            return .notStarted(error as? LauncherError ?? LauncherError(String(describing: error)))
        }
        throw LauncherError(
            "server \(id) was stopped to restart, and another command has started it "
                ++ "meanwhile. Type: \(run: .status); then \(run: .apply) to continue")
    }

    func reload(_ id: ServerID) throws -> StepOutcome {
        try files(of: id)?.reload()
        reloaded.insert(id)
        return .done
    }

    func rollBack(_ id: ServerID) -> RollBack? {
        // A paused server has not failed: its settings and its binary are not the reason.
        guard let server = files(of: id), !server.isPaused else { return nil }
        // Read the log first: the restart with the old settings writes other lines.
        var account = server.account(of: server.server.binary ?? "it")
        // Without an admin port, a server behind a firewall looks like one that does not catch up.
        if ServerProcess(server).pid != nil,
            let failure = Probe.examine([server.clientPlace]).first?.failure,
            [.down, .unreachable].contains(failure.kind) || failure == .late
        {
            account =
                "\(account). This machine cannot reach its client port, \(server.clientPlace.text) (\(failure.description))"
        }
        do {
            var old = try ManagedEnsemble(record, in: folder, binary: binary)
            guard let before = old.servers.first(where: { $0.server.id == id.number }),
                before.stamp != server.stamp
            else { return RollBack(account: account, result: .unchanged) }
            if reloaded.contains(id), ServerProcess(before).pid != nil,
                before.reloadable(before.pendingChanges) != nil
            {
                try before.reload()
                if before.pendingChanges.isEmpty {
                    return RollBack(account: account, result: .restored)
                }
            }
            try old.stop([id.number], restarting: true)
            _ = try old.start(id.number)
            return RollBack(account: account, result: .restored)
        } catch {
            let error = error as? LauncherError ?? LauncherError(String(describing: error))
            return RollBack(account: account, result: .failed(error))
        }
    }

    /// Moves a former member's files to a place where no command finds them, and removes it from the
    /// record.
    func retire(_ id: ServerID, _ view: EnsembleView) throws -> StepOutcome {
        let version = view.committed?.version ?? 0
        if let server = record.servers.first(where: { $0.id == id.number }) {
            try folder.store.update { $0.rememberFormer(server) }
            let files = ServerFolder(server, of: record, in: folder.path)
            if files.ensemblePath != folder.path {
                // Do this part first: the id must stay reserved on this machine, even if the host
                // cannot be reached.
                try folder.store.putAside(server: id.number, version: version, isRemote: true)
            }
            do {
                files.host.dismantle([files])
                try files.markRemoved(version: version, in: files.fileSystem)
                try files.putAside(version: version)
            } catch {
                // The committed configuration no longer contains the server, so the change need not
                // wait for its host or its disk.
                if let problem = files.host.problem {
                    guard files.host.isRemote else { throw error }
                    try folder.store.update { $0.leftovers.insert(id.number) }
                    store.tell(
                        "server \(id) has left the ensemble, but its host cannot be reached "
                            ++ "(\(problem)). It may still run. When \(server.host) is back, the "
                            ++ "supervisor stops it; without one, type: \(run: .doctor, "--fix")")
                } else {
                    try? files.putAside(version: version)
                    store.tell(
                        "server \(id) has left the ensemble, but its disk cannot be written. Its "
                            ++ "data is no longer needed: \(files.dataDirectory) on \(server.host)")
                }
            }
        }
        try folder.store.putAside(server: id.number, version: version)
        try store.update { $0.removeAll { $0.id == id.number } }
        return .done
    }
}
