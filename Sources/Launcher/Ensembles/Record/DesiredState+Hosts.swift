// Servers that go to another host. An id never exists on two hosts, so a new server votes there
// before the old one leaves.

import EnsemblePlan
package import Formats
package import Messages
package import Specs

/// A server that runs on another host than its entry names.
package struct Displacement: Equatable, Sendable {
    package let entry: Int
    package let server: Int
    /// The host in the entry.
    package let named: String
    package let host: String
    /// The server that has the named host now.
    let occupant: Int?

    package var text: String {
        "entry \(entry) names \(named), but its server \(server) runs on \(host)"
    }

    /// The command that moves it back; nil if another server has that host.
    package var wayBack: Remedy? {
        occupant == nil
            ? Remedy(.replace, [String(server), "--host", ShellWord.quoted(named)]) : nil
    }

    /// The advice if there is no way back.
    package var edit: String {
        "server \(occupant ?? server) has that host now, so write the present hosts into the entries"
    }

    package var json: JSONValue {
        .fields([
            "entry": .integer(entry), "server": .integer(server), "named": .string(named),
            "host": .string(host),
        ])
    }

    /// The difference and its cure, in one line.
    package var line: Message {
        wayBack.map { "\(text). To move it back: \($0)" } ?? "\(text): \(edit)"
    }
}

extension DesiredState {
    /// The desired servers that are not on the hosts of their entries.
    package var displacements: [Displacement] {
        guard spec.runtime == .ssh else { return [] }
        let places = places
        return spec.servers.compactMap { server in
            let entry = standIns.first { $0.value == server.id }?.key
            let named =
                entryHosts[entry ?? server.id]
                ?? places.sinceEntryHost(inPlaceOf: server).first?.host
            guard let named, named != server.host else { return nil }
            return Displacement(
                entry: entry ?? places.place(of: server.id), server: server.id, named: named,
                host: server.host, occupant: spec.servers.first { $0.host == named }?.id)
        }
    }

    /// Returns the hosts that can take a server: first that of its entry, then those of others.
    ///
    /// A host whose former server may still run is none of them.
    package func spares(for id: Int) -> [RepairSpec.Spare] {
        let places = places
        let ordered = spec.servers.filter { $0.id == id } + spec.servers.filter { $0.id != id }
        let named = ordered.compactMap { places.sinceEntryHost(inPlaceOf: $0).first }
        // The operator can have taken a host out of the file, without an apply.
        let listed = named.contains { !spec.hasHost($0.host) } ? specFile() : nil
        let busy = former.filter {
            leftovers.contains($0.id) && !ChangeMutant.leftoverIgnored.isOn
                || ChangeMutant.formerHostUnused.isOn
        }
        let more = named.filter { listed?.hasHost($0.host) ?? true }
        return spec.spares(
            for: id, besides: more.map(RepairSpec.Spare.init(hostOf:)), except: busy.map(\.host))
    }

    /// Replaces a server by a new one on a spare host, with the same ports and directories.
    package mutating func replace(_ id: Int, on spare: RepairSpec.Spare) throws(LauncherError) {
        guard let old = spec.servers.first(where: { $0.id == id }) else { return }
        let places = places
        let home = places.sinceEntryHost(inPlaceOf: old).first.flatMap {
            $0.host == spare.host ? $0 : nil
        }
        var server = old
        (server.id, server.host, server.zone) = (try nextID(), spare.host, spare.zone)
        server.listen = home?.listen ?? spec.listen
        insert(server, inPlaceOf: old, places)
        entryHosts = [:]
        guard home != nil, let index = spec.servers.firstIndex(where: { $0.id == server.id })
        else { return }
        spec.servers[index].succession?.chosen.subtract([.host, .zone, .listen])
    }

    /// Replaces a server by a new one on a host that the operator has named.
    package mutating func replace(_ id: Int, onHost host: String) throws(LauncherError) {
        guard spec.runtime == .ssh else {
            throw LauncherError(.misused, "--host is only for runtime: ssh")
        }
        // An interrupted change can have begun this replacement.
        if let next = places.member(inPlaceOf: id), next.id != id, next.host == host { return }
        try check([id])
        if let other = spec.servers.first(where: { $0.host.lowercased() == host.lowercased() }) {
            throw LauncherError(
                .misused,
                "server \(other.id) runs on \(host)"
                    + (other.id == id
                        ? " already. For a new server on the same host, leave --host out"
                        : ". Name a free host"))
        }
        let places = places
        let named = spec.servers.compactMap { places.sinceEntryHost(inPlaceOf: $0).first }
        let known = named.map(RepairSpec.Spare.init(hostOf:)) + (spec.repair?.spares ?? [])
        let zone = spec.servers.first { $0.id == id }?.zone
        try replace(id, on: known.first { $0.host == host } ?? .init(host: host, zone: zone))
    }

    /// Gives each server of the record a successor if its desired host is another machine.
    package mutating func replaceMovedServers() throws(LauncherError) {
        guard spec.runtime == .ssh, !ChangeMutant.moveKeepsID.isOn else { return }
        let places = places
        var successors: [Int] = []
        for (index, server) in spec.servers.enumerated() {
            guard let old = record.servers.first(where: { $0.id == server.id }),
                old.host != server.host,
                old.dataDir != server.dataDir || old.dataLogDir != server.dataLogDir
                    || !isMachine(old, server.host)
            else { continue }
            let (id, entry) = (try nextID(), standIns.first { $0.value == old.id }?.key ?? old.id)
            spec.servers[index].id = id
            spec.servers[index].succession = Succession(
                place: places.place(of: old.id),
                chosen: server.succession?.chosen.subtracting([.host]) ?? [])
            standIns[entry] = id
            successors.append(index)
            notes.append(
                "Entry \(entry) moves from \(old.host) to \(server.host): a new server \(id) votes there "
                    + "before server \(old.id) leaves.")
        }
        for index in successors { avoidLeavingServers(at: index) }
        spec.servers.sort { $0.id < $1.id }
    }

    /// Gives a new server other ports than those of a server that has yet to leave its host.
    ///
    /// It takes over the ports for clients later, as after `replace`.
    private mutating func avoidLeavingServers(at index: Int) {
        var server = spec.servers[index]
        let here = (record.servers + spec.servers).filter { $0.host == server.host }
        let leaving = here.filter { old in !spec.servers.contains { $0.id == old.id } }
        let held = Set(leaving.flatMap(\.ports.all))
        guard !held.isDisjoint(with: [server.ports.quorum, server.ports.election]) else { return }
        var used = Set(here.flatMap(\.ports.all))
        func free(_ port: Int) -> Int {
            guard held.contains(port) else { return port }
            return (port..<65536).first { used.insert($0).inserted } ?? port
        }
        (server.ports.quorum, server.ports.election) = (
            free(server.ports.quorum), free(server.ports.election)
        )
        server.ports.admin = server.ports.admin.map(free)
        let chosen = ServerValue.differing(server, spec.servers[index])
        server.succession?.chosen.formUnion(chosen)
        spec.servers[index] = server
    }
}

extension RepairSpec.Spare {
    fileprivate init(hostOf server: ServerSpec) { self.init(host: server.host, zone: server.zone) }
}
