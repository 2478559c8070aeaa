import AviaryRecords
import Configuration
package import EnsemblePlan
package import Messages
import ServerHosts
package import Specs
import Storage

/// Tries each new host, port and folder of a change, before any server depends on it.
package struct AddressProof {
    private typealias Obstacle = ChangePlan.Obstacle
    /// With less free space, a server would stop at its first log file.
    static let freeBytesMin: Int64 = 64 << 20
    private static let again: Message = "Correct that or the spec, and repeat your command"

    private let state: EnsembleState
    private var folder: EnsembleFolder { state.folder }
    private let record: EnsembleSpec
    private let desired: EnsembleSpec
    /// The servers that are up to date.
    private let serving: Set<Int>
    private let tell: (Message) -> Void
    /// Whether ports that other servers do not reach are no obstacle.
    package var acceptsUnreached = false
    /// Whether this machine must reach the new client ports, if it reaches the present ones.
    package var triesClients = true

    /// `tell` gets a sentence for each check that cannot be made.
    package init(
        _ state: EnsembleState, from record: EnsembleSpec, to desired: EnsembleSpec,
        serving: Set<Int>, tell: @escaping (Message) -> Void
    ) {
        (self.state, self.record, self.desired) = (state, record, desired)
        (self.serving, self.tell) = (serving, tell)
    }

    /// The first reason why a desired server would not work.
    package var obstacle: ChangePlan.Obstacle? {
        let all = ServerFolder.all(of: desired, in: folder.path)
        let changed = all.filter { isNew($0) || isRenamed($0) || !newPorts(of: $0).isEmpty }
        changed.connect()
        for files in changed {
            if !isNew(files), !isRenamed(files), let problem = files.host.problem {
                tell("the new ports of server \(files.server.id) are not checked: \(problem)")
                continue
            }
            let found = ofHost(files) ?? (isNew(files) ? ofFolders(files) : nil) ?? ofPorts(files)
            if let found { return found }
        }
        guard !acceptsUnreached else { return nil }
        let peers = all.filter {
            (isNew($0) || serving.contains($0.server.id)) && $0.host.problem == nil
        }
        return changed.lazy.filter { $0.host.problem == nil }.compactMap {
            ofNetwork($0, peers) ?? ofName($0, peers) ?? ofClientPort($0)
        }.first
    }

    private func old(_ files: ServerFolder) -> ServerSpec? {
        record.servers.first { $0.id == files.server.id }
    }

    private func isRenamed(_ files: ServerFolder) -> Bool {
        old(files).map { $0.host != files.server.host } ?? false
    }

    private func isNew(_ files: ServerFolder) -> Bool {
        old(files) == nil
    }

    /// Returns the ports that no server of the ensemble has on that machine; the planner knows the others.
    private func newPorts(of files: ServerFolder) -> [Int] {
        let host = old(files)?.host ?? files.server.host
        let here = record.servers.filter { desired.runtime != .ssh || $0.host == host }
        let own = Set(here.flatMap(\.ports.all))
        return files.server.ports.needed.map(\.port).filter { !own.contains($0) }
    }

    private func ofHost(_ files: ServerFolder) -> Obstacle? {
        let (id, host) = (files.server.id, files.server.host)
        if let problem = files.host.problem {
            return Obstacle(reason: "server \(id) cannot start: \(problem)", advice: Self.again)
        }
        if desired.runtime == .docker, isRenamed(files) {
            return Obstacle(
                reason:
                    "the container of server \(id) cannot get the name \(host) while it is a member",
                advice: "Give that entry a new id or its old host, and repeat your command")
        }
        if desired.runtime == .ssh, isRenamed(files), let old = old(files),
            !ServerFolder(old, of: record, in: folder.path).isOnMachine(named: host)
        {
            return Obstacle(
                reason: "server \(id) cannot keep its id on \(host), which is another machine",
                advice: "\(run: .apply, "SPEC"), which starts a new server there")
        }
        guard desired.runtime == .process else { return nil }
        let addresses = [host, desired.clientAddress(of: files.server) ?? host]
        return addresses.first { !MachineProbe.isHere($0) }.map {
            Obstacle(
                reason: "server \(id) cannot listen at \($0): that is not this machine",
                advice: Self.again)
        }
    }

    private func ofPorts(_ files: ServerFolder) -> Obstacle? {
        let (server, new) = (files.server, newPorts(of: files))
        guard !new.isEmpty,
            let taken = files.host.taken(server.ports).first(where: { new.contains($0.port) })
        else { return nil }
        let holder = files.host.isRemote ? nil : EnsembleHome.holder(of: taken.port, beside: folder)
        let place = files.host.isRemote ? " on \(server.host)" : ""
        if let former = state.former.last(where: {
            state.leftovers.contains($0.id) && $0.host == server.host
        }) {
            return Obstacle(
                reason: "the former server \(former.id) still runs\(place)",
                advice: "\(run: .doctor, "--fix"), which stops it; then repeat your command")
        }
        return Obstacle(
            reason:
                "port \(taken.port), the \(taken.name) port of server \(server.id), is taken by "
                + (holder?.name
                    ?? "another program\(place)"
                    + MachineTools.of(remote: !place.isEmpty).remark(at: taken.port)),
            advice:
                "Free that port or choose another one in the spec, and repeat your command")
    }

    private func ofFolders(_ files: ServerFolder) -> Obstacle? {
        let server = files.server
        let place = files.host.isRemote ? " on \(server.host)" : ""
        func obstacle(_ path: String, _ text: String) -> Obstacle {
            Obstacle(
                reason: "server \(server.id) cannot use \(path)\(place): \(text)",
                advice: Self.again)
        }
        if let owner = files.configuredIdentity,
            !state.identities.contains(owner)
        {
            return obstacle(
                files.path, "a server of another ensemble, \(owner), has its files there")
        }
        for path in [files.dataDirectory, server.dataLogDir].compactMap(\.self) {
            var names = path.split(separator: "/")
            var facts = files.host.inspect(path, measuresSpeed: false)
            if let owner = facts.identity.flatMap({ foreignOwner(of: $0, for: server) }) {
                return obstacle(path, "it holds the data of \(owner)")
            }
            while !facts.exists, names.popLast() != nil {
                facts = files.host.inspect("/" + names.joined(separator: "/"), measuresSpeed: false)
            }
            if !facts.isWritable {
                return obstacle(path, "this user cannot write to \(facts.path)")
            }
            if let free = facts.freeBytes, free < Self.freeBytesMin {
                return obstacle(path, "only \(free >> 20) MiB are free on its disk")
            }
        }
        return nil
    }

    /// Names the owner of data that a new server can neither take over nor put aside.
    private func foreignOwner(of place: IdentityCheck.Place, for server: ServerSpec) -> String? {
        guard place.hasHistory, let owner = place.identity else { return nil }
        if let other = owner.ensemble, other != state.identity {
            return "another ensemble, \(other)"
        }
        if owner.server.number == server.id || owner.removed != nil { return nil }
        // A server that needs the ports of a leaving one starts after that one has left.
        let isLeaving = record.servers.contains { old in
            old.id == owner.server.number && old.ports.quorum == server.ports.quorum
                && !desired.servers.contains { $0.id == old.id }
        }
        return isLeaving ? nil : "server \(owner.server)"
    }

    /// Lets the other servers' machines dial a running server by its new name.
    private func ofName(_ files: ServerFolder, _ peers: [ServerFolder]) -> Obstacle? {
        guard files.host.isRemote, isRenamed(files), let running = old(files),
            serving.contains(running.id)
        else { return nil }
        let host = files.server.host
        for (from, results) in peers.dial(host, ports: [running.ports.election]) {
            // The server may listen only at the address of its old name.
            guard case .failed(let reason)? = results?.first else { continue }
            return Obstacle(
                reason: "server \(from.id) on \(from.host) cannot reach \(host) (\(reason))",
                advice: Self.again)
        }
        return nil
    }

    /// Listens at a new client port, and dials it from this machine.
    private func ofClientPort(_ files: ServerFolder) -> Obstacle? {
        let (server, port) = (files.server, files.server.ports.client)
        guard triesClients, newPorts(of: files).contains(port), let tester = files.portTester
        else { return nil }
        let (address, host) = (desired.clientAddress(of: server), desired.clientHost(of: server))
        defer { tester.stopListening() }
        let own = address.flatMap { HostName.isWildcard($0) ? nil : $0 }
        guard tester.listen(at: own, ports: [port]) == "" else { return nil }
        let result = DialResult(dialing: host, port: port)
        guard result != .accepted, isServed(like: files) else { return nil }
        return Obstacle(
            reason:
                "this machine cannot reach \(HostName.bracketed(host)):\(port), the new client port of "
                + "server \(server.id) (\(result.text)), although it reaches the present ports",
            advice:
                "Correct the firewall or the spec, and repeat your command. If only "
                ++ "your clients can reach that port, add --no-client-check")
    }

    /// Whether this machine reaches the present client port of a server, or for a new one all.
    private func isServed(like files: ServerFolder) -> Bool {
        let present = record.servers.filter { serving.contains($0.id) }
        let own = present.filter { $0.id == files.server.id }
        return (own.isEmpty ? present : own).allSatisfy {
            DialResult(dialing: record.clientHost(of: $0), port: $0.ports.client) == .accepted
        }
    }

    /// Listens at the new quorum and election ports, and lets the other servers' machines dial them.
    private func ofNetwork(_ files: ServerFolder, _ peers: [ServerFolder]) -> Obstacle? {
        let (server, new) = (files.server, newPorts(of: files))
        let ports = [server.ports.quorum, server.ports.election].filter(new.contains)
        guard let tester = files.portTester, !ports.isEmpty else { return nil }
        let unchecked: Message = "aviary cannot check whether all servers reach server \(server.id)"
        let keys = desired.config + server.config
        let isEverywhere =
            keys.last { $0.key == "quorumListenOnAllIPs" }?.value.lowercased() == "true"
        defer { tester.stopListening() }
        guard let problem = tester.listen(at: isEverywhere ? nil : server.host, ports: ports) else {
            tell(unchecked)
            return nil
        }
        guard problem.isEmpty else {
            return Obstacle(
                reason: "server \(server.id) cannot listen at \(server.host), \(problem)",
                advice: Self.again ++ ". Behind NAT, write quorumListenOnAllIPs: true under config")
        }
        let others = peers.filter { $0.server.id != server.id }
        var dials = others.dial(server.host, ports: ports).map {
            (server, ports, $0.from, $0.results)
        }
        // A server that cannot call the others takes no part in their elections.
        for other in others where files.host.isRemote && isNew(files) && !isNew(other) {
            guard let running = old(other) else { continue }
            let port = [running.ports.election]
            dials.append((running, port, server, tester.dial(running.host, ports: port)))
        }
        if dials.contains(where: { $0.3 == nil }) { tell(unchecked) }
        for (to, ports, from, results) in dials {
            guard let (port, result) = zip(ports, results ?? []).first(where: { $1 != .accepted })
            else {
                continue
            }
            return Obstacle(
                reason:
                    "server \(from.id) on \(from.host) cannot reach port \(port) of server \(to.id) on "
                    + "\(to.host) (\(result.text)), so an election could fail",
                advice:
                    "Correct the firewall, DNS or the spec, and repeat your command. "
                    ++ "To go on all the same, add --accept-outage")
        }
        return nil
    }
}
