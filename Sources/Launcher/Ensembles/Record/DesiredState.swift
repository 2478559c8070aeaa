// Edits of the desired state by commands such as add, remove, scale and roll.

internal import AviaryRecords
package import Messages
internal import ServerHosts
package import Specs

/// The desired state of an ensemble, with the edits of a command.
///
/// It begins with the recorded spec, or with the desired spec of an interrupted change.
package struct DesiredState {
    /// The desired spec.
    package internal(set) var spec: EnsembleSpec
    /// The recorded spec, and what an interrupted change has left open.
    let record: EnsembleSpec
    private let unfinished: [SpecDifference]
    /// Ids that a new server must not get; a server that comes back is a new one.
    private var usedIDs: Set<Int>
    /// Ids of former members whose files still exist, and the specs of those servers.
    let formerIDs: [Int]
    let former: [ServerSpec]
    /// The ids of the servers that replace former members, by the id in the spec.
    ///
    /// The spec file keeps its old ids.
    package private(set) var standIns: [Int: Int] = [:]
    private var removedFolder = "removed"
    /// What the user must know about the adopted spec.
    package private(set) var notes: [String] = []
    /// Ports of the existing servers, which a new server must not get.
    private var usedPorts: Set<Int>
    let isPortFree: (Int) -> Bool
    /// Whether a test keeps a port for one of its servers.
    private var isPortMarked: (Int) -> Bool = { _ in false }
    /// Whether a server of the record runs.
    var isRunning: (ServerSpec) -> Bool = { _ in true }

    /// Reads the desired state from the folder of an ensemble.
    package init(_ folder: EnsembleFolder) throws {
        guard let record = try folder.load() else {
            throw LauncherError(
                .unreachable, "there is no ensemble \(folder.name); '\(run: .up)' starts one")
        }
        let wanted = try folder.loadWanted() ?? record
        self.init(
            wanted, replacing: record, formerIDs: folder.formerIDs, former: folder.formerServers
        ) { !MachineProbe.isTaken($0) }
        isPortMarked = PortMarks.has
        isRunning = { ServerProcess(ServerFolder($0, of: record, in: folder.path)).pid != nil }
        removedFolder = folder.path + "/removed"
    }

    init(
        _ spec: EnsembleSpec, replacing record: EnsembleSpec, formerIDs: [Int],
        former: [ServerSpec] = [], isPortFree: @escaping (Int) -> Bool
    ) {
        let all = spec.servers + record.servers
        self.spec = spec
        self.record = record
        self.unfinished = SpecDifference.between(record, spec)
        self.usedIDs = Set(all.map(\.id) + formerIDs)
        self.formerIDs = formerIDs.filter { id in !all.contains { $0.id == id } }
        self.former = former
        self.usedPorts = Set(all.flatMap(\.ports.all))
        self.isPortFree = isPortFree
    }

    /// What an interrupted change has left open and is still desired; the next change carries it
    /// out too.
    package var carriedAlong: [SpecDifference] {
        let now = SpecDifference.between(record, spec)
        return unfinished.filter { now.contains($0) }
    }

    /// How the change of members affects the number of servers that may fail.
    package var cost: MemberCost { MemberCost(from: record, to: spec) }

    /// Adds servers, with ids that no server has or had, and ports next to those of the other
    /// servers.
    package mutating func add(_ count: Int, isObserver: Bool) throws(LauncherError) {
        guard spec.runtime != .ssh else {
            throw LauncherError(
                .misused,
                "only a spec can say on which hosts new servers run. Add them to the spec, "
                    ++ "then type: \(run: .apply, "SPEC")")
        }
        let sibling = spec.servers.first
        var model = ServerSpec(
            id: 0, host: sibling?.host ?? "localhost", isObserver: isObserver,
            ports: sibling?.ports ?? Ports(place: 0), arePortsChosen: false)
        model.listen = sibling?.listen
        for _ in 0..<count {
            model.zone = spec.emptiestZone
            try add(model)
        }
    }

    /// Adds a new server with the settings of `model`.
    ///
    /// - Returns: Its place among the servers.
    @discardableResult
    private mutating func add(_ model: ServerSpec) throws(LauncherError) -> Int {
        var server = model
        server.id = try nextID()
        server.dataDir = nil
        server.dataLogDir = nil
        if server.group == nil { server.group = spec.servers.first?.group }
        server.ports = ports(server.id, like: model.ports)
        server.arePortsChosen = true
        server.binary = spec.sources.first.map { $0.name } ?? model.binary
        if spec.runtime == .docker {
            server.host = SpecReader.containerHost(server.id, in: spec.name)
        }
        let place = spec.servers.count { $0.id < server.id }
        spec.servers.append(server)
        spec.servers.sort { $0.id < $1.id }
        return place
    }

    /// Returns the ids that the desired spec does not contain.
    package func unknown(among ids: [Int]) -> [Int] {
        ids.filter { id in !spec.servers.contains { $0.id == id } }
    }

    /// Returns the next id that no server has or had and that does not conflict with the existing
    /// ids.
    mutating func nextID() throws(LauncherError) -> Int {
        let next = (usedIDs.max() ?? 0) + 1
        let others = (spec.servers + record.servers).map { ServerID(Int64($0.id)) }
        let types = spec.config.last { $0.key == "extendedTypesEnabled" }?.value.lowercased()
        let free = 1...(511 + usedIDs.count)
        let id = (next <= 255 ? [next...255, free] : [free]).joined().first { id in
            !usedIDs.contains(id)
                && ServerID.refusal(
                    of: [ServerID(Int64(id))], joining: others,
                    extendedTypesEnabled: types == "true")
                    == nil
        }
        guard let id else {
            throw LauncherError(
                .failed,
                "all ids that a new server could have were used. To make ids free again, delete "
                    + "the files of removed servers that you no longer need in \(removedFolder)"
            )
        }
        usedIDs.insert(id)
        return id
    }

    /// Returns the first free ports next to those of the other servers, for each kind of port that
    /// `model` has.
    ///
    /// Ports of former servers are free again: clients with a fixed server list still look for a
    /// server there.
    private mutating func ports(_ id: Int, like model: Ports) -> Ports {
        let others = (spec.servers + record.servers + former).map(\.ports)
        let standard = Ports(place: id - 1)
        var ports = model
        for key in [\Ports.client, \Ports.quorum, \Ports.election] {
            ports[keyPath: key] = freePort(
                among: others.map { $0[keyPath: key] }, standard[keyPath: key])
        }
        for key in [\Ports.admin, \Ports.secureClient, \Ports.metrics]
        where model[keyPath: key] != nil {
            let port = standard[keyPath: key] ?? ports.client
            ports[keyPath: key] = freePort(among: others.compactMap { $0[keyPath: key] }, port)
        }
        return ports
    }

    /// Returns the port of a service that a server gets: the one in the spec, or else a free one next
    /// to those of the other servers.
    private mutating func freePort(
        _ service: KeyPath<Ports, Int?>, _ port: Int, for server: ServerSpec
    ) -> Int {
        guard server.isOpen(service) else { return port }
        return freePort(among: spec.servers.compactMap { $0.ports[keyPath: service] }, port)
    }

    /// Returns the first free port from the lowest of `taken` on.
    private mutating func freePort(among taken: [Int], _ standard: Int) -> Int {
        let first = taken.min() ?? standard
        let candidates = first..<max(first + 1, min(first + 2000, 65536))
        let free = candidates.first {
            !usedPorts.contains($0) && !isPortMarked($0) && isPortFree($0)
        }
        let port = free ?? standard
        usedPorts.insert(port)
        return port
    }

    /// Removes servers.
    ///
    /// `others` are members without a record, because another tool has added them.
    package mutating func remove(
        _ ids: [Int], others: [Int] = []
    ) throws(LauncherError) {
        try check(ids.filter { !others.contains($0) })
        spec.servers.removeAll { ids.contains($0.id) }
        guard spec.servers.contains(where: { !$0.isObserver }) else {
            throw LauncherError(
                .misused,
                "no participant would be left. To remove the ensemble with all its data: "
                    ++ "'\(run: .down, "--purge")'")
        }
    }

    /// Replaces each server by a new one with another id.
    ///
    /// With the old id and empty disks, a server would vote without the writes that it has
    /// acknowledged.
    ///
    /// - Returns: One line for each client port or directory that a new server does not take over.
    @discardableResult
    package mutating func replace(_ ids: [Int]) throws(LauncherError) -> [String] {
        try check(ids)
        var notes: [String] = []
        for id in ids {
            guard let place = spec.servers.firstIndex(where: { $0.id == id }) else { continue }
            let model = spec.servers.remove(at: place)
            let new = try add(model)
            let successor = successor(spec.servers[new], of: model)
            spec.servers[new] = successor.server
            notes += successor.notes
            let old = [("dataDir", model.dataDir), ("dataLogDir", model.dataLogDir)]
                .compactMap { key, path in path.map { "\(key) \($0)" } }
            guard !old.isEmpty else { continue }
            notes.append(
                "The server that replaces \(id) has its data in the folder of the ensemble. The "
                    + "old data of server \(id) stays in \(old.joined(separator: " and ")).")
        }
        return notes
    }

    /// Sets the number of participants: new servers join, or the newest leave.
    package mutating func scale(to count: Int) throws(LauncherError) {
        keepLeaving(upTo: count)
        let voters = spec.servers.filter { !$0.isObserver }.map(\.id)
        if count > voters.count { return try add(count - voters.count, isObserver: false) }
        try remove(Array(voters.suffix(voters.count - count)))
    }

    /// Keeps servers that an interrupted `scale` was about to remove, so that fewer new ones join.
    ///
    /// Such servers have higher ids than all that stay. Any other leaving server was removed or
    /// replaced by name.
    private mutating func keepLeaving(upTo count: Int) {
        let voters = spec.servers.filter { !$0.isObserver }.map(\.id)
        let leaving = record.servers.filter { !$0.isObserver && $0.id > voters.max() ?? 0 }
        spec.servers += leaving.prefix(max(0, count - voters.count))
        spec.servers.sort { $0.id < $1.id }
    }

    /// Restarts all servers, or those with these ids, from another binary if one is named.
    package mutating func roll(
        _ ids: [Int], binary: String?, mark: String
    ) throws(LauncherError) {
        try check(ids)
        for place in spec.servers.indices where ids.isEmpty || ids.contains(spec.servers[place].id)
        {
            if let binary { spec.servers[place].binary = binary }
            spec.servers[place].rollMark = mark
        }
    }

    /// Adopts a spec.
    ///
    /// If the spec leaves ports open, existing servers keep theirs and new servers get free ones.
    package mutating func adopt(_ new: EnsembleSpec) throws(LauncherError) {
        guard new.runtime == spec.runtime else {
            throw LauncherError(
                .wrong,
                "\(spec.name) has runtime \(spec.runtime), and the spec has \(new.runtime). The "
                    + "runtime of an ensemble cannot be changed: write runtime: \(spec.runtime)")
        }
        try checkHostDirectory(new)
        let (meant, standIns) = new.renumbered(like: spec, formerIDs: formerIDs, former: former)
        self.standIns = standIns.ids
        try checkStandIns(meant)
        if !new.isCount { usedIDs.formUnion(new.servers.map(\.id)) }
        var result = try meant.completed(by: spec, notes: &notes)
        result.ssh = new.ssh ?? spec.ssh
        result.isCount = spec.isCount
        result.name = spec.name
        result.config = new.config.ordered(like: spec.config)
        let count = spec.servers.count { !$0.isObserver }
        for place in result.servers.indices {
            if new.isCount, place >= count { try number(&result.servers[place]) }
            // With an old id and an empty disk, a server would vote without the writes that it has
            // acknowledged.
            if formerIDs.contains(result.servers[place].id) {
                let id = result.servers[place].id
                // The directories hold the data of the former member.
                let old = former.first { $0.id == id } ?? result.servers[place]
                for directory in [\ServerSpec.dataDir, \ServerSpec.dataLogDir]
                where old[keyPath: directory] == result.servers[place][keyPath: directory] {
                    result.servers[place][keyPath: directory] = nil
                }
                try number(&result.servers[place])
                self.standIns[id] = result.servers[place].id
            }
            let server = result.servers[place]
            let old = spec.servers.first { $0.id == server.id }
            if let old {
                try checkDirectories(old, server)
                result.servers[place].config = server.config.ordered(like: old.config)
            }
            result.servers[place].binary = old.map(\.binary) ?? spec.sources.first?.name
            result.servers[place].rollMark = old?.rollMark
            // The launcher cannot tell whether a port of another host is free.
            let isElsewhere = spec.runtime == .ssh
            if isElsewhere {
                if let old { result.servers[place].ports = server.ports(after: old.ports) { $1 } }
            } else if let old {
                result.servers[place].ports = server.ports(after: old.ports) { service, port in
                    // A port that another program uses would stop the server, so the service stays
                    // where it is.
                    if let former = old.ports[keyPath: service] {
                        if isPortFree(port) { return port }
                        notes.append(
                            "Another program uses port \(port), so server \(server.id) keeps port "
                                + "\(former).")
                        return former
                    }
                    return freePort(service, port, for: server)
                }
            } else if !server.arePortsChosen {
                result.servers[place].ports = ports(server.id, like: server.ports)
            } else {
                for (_, service) in Ports.services {
                    result.servers[place].ports[keyPath: service] =
                        server.ports[keyPath: service].map { freePort(service, $0, for: server) }
                }
            }
        }
        result.servers.sort { $0.id < $1.id }
        spec = result
    }

    /// Gives a new id to a server that the spec only counts, or that has the id of a former member.
    private mutating func number(_ server: inout ServerSpec) throws(LauncherError) {
        server.id = try nextID()
        guard spec.runtime == .docker else { return }
        server.host = SpecReader.containerHost(server.id, in: spec.name)
    }

    private func checkDirectories(_ old: ServerSpec, _ new: ServerSpec) throws(LauncherError) {
        guard old.dataDir != new.dataDir || old.dataLogDir != new.dataLogDir else { return }
        throw LauncherError(
            .wrong,
            "the data of server \(old.id) cannot be moved while it is a member. In the spec, give "
                + "the server with the new directory a new id instead of \(old.id): then it "
                + "replaces server \(old.id)")
    }

    private func checkHostDirectory(_ new: EnsembleSpec) throws(LauncherError) {
        let (old, wanted) = (spec.ssh ?? SSHSettings(), new.ssh ?? spec.ssh ?? SSHSettings())
        guard old.directory != wanted.directory else { return }
        throw LauncherError(
            .wrong,
            "the servers have their files in \(old.directory) of their hosts, but the spec "
                ++ "says ssh, directory \(wanted.directory): files cannot be moved while the "
                ++ "servers run. Stop them: '\(run: .down)'. Move \(old.directory)/\(spec.name) "
                ++ "on every host. Start them: '\(run: .up, "SPEC")'")
    }

    /// Throws if the desired spec of a saved plan is not possible any more.
    package func check(_ wanted: EnsembleSpec) throws(LauncherError) {
        if let id = wanted.servers.map(\.id).first(where: formerIDs.contains) {
            throw LauncherError(
                .wrong,
                "the plan is out of date: id \(id) belonged to a server that was removed "
                    ++ "since, and cannot be used again. Make a new plan: "
                    ++ "\(run: .plan, "SPEC", "--out", "FILE")")
        }
        var other = self
        try other.adopt(wanted)
    }

    private func check(_ ids: [Int]) throws(LauncherError) {
        let known = spec.servers.map(\.id)
        guard let unknown = ids.first(where: { !known.contains($0) }) else { return }
        throw LauncherError(
            .misused,
            "there is no server \(unknown) in \(spec.name), only "
                ++ "\(known.map(String.init).joined(separator: ", "));  '\(run: .status)' shows them"
        )
    }
}

extension Ports {
    /// All ports that the server uses.
    package var all: [Int] {
        [client, quorum, election] + [admin, secureClient, metrics].compactMap { $0 }
    }
}
