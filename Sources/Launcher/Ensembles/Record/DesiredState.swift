// Edits of the desired state by commands such as add, remove, scale and roll.

internal import AviaryRecords
import EnsemblePlan
package import Messages
internal import ServerHosts
package import Specs
import Storage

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
    var usedIDs: Set<Int>
    /// Ids of former members whose files still exist, and the specs of those servers.
    let formerIDs: [Int]
    let former: [ServerSpec]
    /// The ids of the servers that replace former members, by the id in the spec.
    ///
    /// The spec file keeps its old ids.
    package internal(set) var standIns: [Int: Int] = [:]
    private var removedFolder = "removed"
    /// What the user must know about the adopted spec.
    package internal(set) var notes: [String] = []
    /// Ports of the existing servers, which a new server must not get.
    var usedPorts: Set<Int>
    let isPortFree: (Int) -> Bool
    /// Whether a test keeps a port for one of its servers.
    private var isPortMarked: (Int) -> Bool = { _ in false }
    /// Whether a new server can take over the folder of a former one.
    private var isFolderFree: (String) -> Bool = { _ in true }
    /// Whether a server of the record runs.
    var isRunning: (ServerSpec) -> Bool = { _ in true }
    /// Whether a host name leads to the machine of a server of the record.
    var isMachine: (_ of: ServerSpec, _ host: String) -> Bool = { _, _ in false }
    /// The host in each entry of an adopted spec.
    var entryHosts: [Int: String] = [:]
    /// Reads the ensemble's spec file; nil if this machine has none.
    var specFile: () -> EnsembleSpec? = { nil }
    /// The former servers that may still run.
    var leftovers: Set<Int> = []
    /// Asks the servers of the record which of them serve clients.
    var serving: () -> Set<Int>

    /// Reads the desired state from the folder of an ensemble.
    package init(_ folder: EnsembleFolder) throws { try self.init(folder.state) }

    package init(_ state: EnsembleState) throws {
        let folder = state.folder
        let record = try state.requireSpec()
        let wanted = state.wanted ?? record
        self.init(
            wanted, replacing: record, formerIDs: state.formerIDs, former: state.former
        ) { !MachineProbe.isTaken($0) }
        isPortMarked = PortMarks.has
        isFolderFree = { path in
            let facts = MachineProbe.inspect(path, measuresSpeed: false)
            return facts.exists && facts.isWritable
                && facts.freeBytes ?? .max >= AddressProof.freeBytesMin
                && (facts.identity?.hasHistory != true || facts.identity?.identity?.removed != nil)
        }
        isRunning = { ServerProcess(ServerFolder($0, of: record, in: folder.path)).pid != nil }
        serving = {
            let status = ManagedEnsemble(checking: record, in: state).status()
            return Set(status.servers.filter { $0.mode != nil }.map(\.id))
        }
        isMachine = { ServerFolder($0, of: record, in: folder.path).isOnMachine(named: $1) }
        (leftovers, specFile) = (state.leftovers, { state.specInFile })
        removedFolder = folder.removedPath
    }

    init(
        _ spec: EnsembleSpec, replacing record: EnsembleSpec, formerIDs: [Int],
        former: [ServerSpec] = [], isPortFree: @escaping (Int) -> Bool
    ) {
        let all = spec.servers + record.servers
        self.spec = spec
        self.record = record
        self.unfinished = SpecDifference.between(record, spec)
        self.usedIDs = Set(all.map(\.id) + all.map(\.rank.place) + formerIDs)
        self.formerIDs = formerIDs.filter { id in !all.contains { $0.id == id } }
        self.former = former
        self.usedPorts = Set(all.flatMap(\.ports.all))
        self.isPortFree = isPortFree
        self.serving = { Set(record.servers.map(\.id)) }
    }

    /// The places of the desired servers.
    ///
    /// A server that is leaving counts as a former one.
    var places: Places {
        let leaving = Set(record.servers.map(\.id))
        let left = former.filter { !leaving.contains($0.id) }
        return Places(spec, former: left + record.servers, formerIDs: formerIDs)
    }

    /// What an interrupted change has left open and is still desired; the next change carries it
    /// out too.
    package var carriedAlong: [SpecDifference] {
        let now = SpecDifference.between(record, spec)
        return unfinished.filter { now.contains($0) }
    }

    /// Whether the desired spec differs from the record.
    package var hasEdits: Bool { !SpecDifference.between(record, spec).isEmpty }

    /// How the change of members affects the number of servers that may fail.
    package var cost: MemberCost { MemberCost(from: record, to: spec) }

    /// Adds servers, with ids that no server has or had.
    ///
    /// They fill vacant places first.
    package mutating func add(_ count: Int, isObserver: Bool) throws(LauncherError) {
        try checkGrowth()
        for _ in 0..<count { try add(isObserver: isObserver) }
    }

    private func checkGrowth() throws(LauncherError) {
        guard spec.runtime == .ssh else { return }
        throw LauncherError(
            .misused,
            "only a spec can say on which hosts new servers run. Add them to the spec, "
                ++ "then type: \(run: .apply, "SPEC")")
    }

    private mutating func add(isObserver: Bool) throws(LauncherError) {
        let (sibling, places) = (spec.servers.first, places)
        let vacant = places.vacant.first { last in
            last.isObserver == isObserver && !record.servers.contains { $0.id == last.id }
                && !ChangeMutant.vacantPlaceIgnored.isOn
        }
        var server = try newServer(
            like: ServerSpec(
                id: 0, host: sibling?.host ?? "localhost", isObserver: isObserver,
                ports: sibling?.ports ?? Ports(place: 0), arePortsChosen: false))
        server.listen = sibling?.listen
        server.zone = vacant?.zone ?? spec.emptiestZone
        if let broken = [vacant?.dataDir, vacant?.dataLogDir].compactMap(\.self).first(where: {
            !isFolderFree($0)
        }) {
            notes.append(
                "Server \(server.id) cannot use \(broken), so it has its data in the folder of the ensemble."
            )
        } else {
            (server.dataDir, server.dataLogDir) = (vacant?.dataDir, vacant?.dataLogDir)
        }
        if !isObserver { server.group = spec.servers.first { !$0.isObserver }?.group }
        server.ports = ports(for: server, after: vacant?.ports)
        insert(server, inPlaceOf: vacant, places)
    }

    /// Returns a server with a new id, with the settings of `model`, and with all its ports left open.
    private mutating func newServer(like model: ServerSpec) throws(LauncherError) -> ServerSpec {
        var server = model
        server.id = try nextID()
        (server.dataDir, server.dataLogDir) = (nil, nil)
        server.openServices.names = Set(SpecParser.portKeys)
        server.binary = spec.sources.first.map { $0.name } ?? model.binary
        if spec.runtime == .docker {
            server.host = SpecReader.containerHost(server.id, in: spec.name)
        }
        return server
    }

    /// Makes a new server a desired one, and records its place with it.
    mutating func insert(_ new: ServerSpec, inPlaceOf old: ServerSpec?, _ places: Places) {
        var server = new
        server.arePortsChosen = true
        server.openServices.names = []
        var chosen: Set<ServerValue> = []
        if let old {
            let first = places.predecessors(of: old.id).first ?? old
            chosen = ServerValue.differing(server, old)
                .union(old.succession?.chosen ?? ServerValue.differing(old, first))
        }
        server.succession = Succession(place: places.place(of: old?.id ?? new.id), chosen: chosen)
        if ChangeMutant.placeForgotten.isOn { server.succession = nil }
        spec.servers.removeAll { $0.id == old?.id }
        spec.servers.append(server)
        spec.servers.sort { $0.id < $1.id }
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

    /// Returns the ports of a new server.
    ///
    /// For each port that it leaves open, it gets that of the last server in its place if that is
    /// free, or else the first free one next to those of the other servers. Ports of former servers
    /// are free again: clients with a fixed server list still look for a server there.
    mutating func ports(for server: ServerSpec, after last: Ports?) -> Ports {
        let others = (spec.servers + record.servers + former).map(\.ports)
        let standard = Ports(place: server.id - 1)
        func free(_ last: Int?, among taken: [Int], _ standard: Int) -> Int {
            guard let last, isFree(last) else { return freePort(among: taken, standard) }
            usedPorts.insert(last)
            return last
        }
        var ports = server.ports
        for (key, path) in Ports.essential where server.isOpen(key) {
            ports[keyPath: path] = free(
                last?[keyPath: path], among: others.map { $0[keyPath: path] },
                standard[keyPath: path])
        }
        for (key, path) in Ports.services where ports[keyPath: path] != nil && server.isOpen(key) {
            ports[keyPath: path] = free(
                last?[keyPath: path], among: others.compactMap { $0[keyPath: path] },
                standard[keyPath: path] ?? ports.client)
        }
        return ports
    }

    private func isFree(_ port: Int) -> Bool {
        !usedPorts.contains(port) && !isPortMarked(port) && isPortFree(port)
    }

    /// Returns the port of a service that a server gets: the one in the spec, or else a free one next
    /// to those of the other servers.
    mutating func freePort(
        _ service: KeyPath<Ports, Int?>, _ port: Int, for server: ServerSpec
    ) -> Int {
        guard server.isOpen(service) else { return port }
        return freePort(among: spec.servers.compactMap { $0.ports[keyPath: service] }, port)
    }

    /// Returns the first free port from the lowest of `taken` on.
    private mutating func freePort(among taken: [Int], _ standard: Int) -> Int {
        let first = taken.min() ?? standard
        let candidates = first..<max(first + 1, min(first + 2000, 65536))
        let port = candidates.first(where: isFree) ?? standard
        usedPorts.insert(port)
        return port
    }

    /// Removes servers.
    ///
    /// `others` are members without a record, because another tool has added them.
    package mutating func remove(
        _ ids: [Int], others: [Int] = []
    ) throws(LauncherError) {
        try check(
            ids.filter { id in !others.contains(id) && !record.servers.contains { $0.id == id } })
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
        // An interrupted change can have been about to remove one of them.
        spec.servers += leaving.filter { ids.contains($0.id) }
        spec.servers.sort { $0.id < $1.id }
        // One that only the record has is being replaced already.
        try check(ids.filter { id in !record.servers.contains { $0.id == id } })
        var notes: [String] = []
        for id in ids {
            guard let model = spec.servers.first(where: { $0.id == id }) else { continue }
            let places = places
            var new = try newServer(like: model)
            // An entry that returns must find the ports of its place free.
            let (own, used) = (places.place(of: id), usedPorts)
            let others = former.filter {
                places.place(of: $0.id) != own && (spec.runtime != .ssh || $0.host == model.host)
            }
            usedPorts.formUnion(others.flatMap(\.ports.all))
            new.ports = ports(for: new, after: nil)
            usedPorts = used.union(new.ports.all)
            let successor = successor(new, of: model)
            insert(successor.server, inPlaceOf: model, places)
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

    /// Sets the number of participants.
    ///
    /// Those that an interrupted change was about to remove stay, before new ones join.
    package mutating func scale(to count: Int) throws(LauncherError) {
        var voters: Int { spec.servers.count { !$0.isObserver } }
        guard voters != count else { return }
        let leaving = leaving.filter { !$0.isObserver }.sorted { $0.rank < $1.rank }
        let serving = voters > count || !leaving.isEmpty ? serving() : []
        spec.servers += leaving.filter { serving.contains($0.id) }.prefix(max(0, count - voters))
        spec.servers.sort { $0.id < $1.id }
        if voters < count { try checkGrowth() }
        while voters < count { try add(isObserver: false) }
        while voters > count, let next = spec.nextToLeave(isServing: { serving.contains($0.id) }) {
            try remove([next.id])
        }
    }

    /// The servers that an interrupted change removes without a replacement.
    var leaving: [ServerSpec] {
        let places = places
        return record.servers.filter { places.member(inPlaceOf: $0.id) == nil }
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

    func check(_ ids: [Int]) throws(LauncherError) {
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
