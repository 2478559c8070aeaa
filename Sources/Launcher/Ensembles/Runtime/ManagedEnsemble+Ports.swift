// The ports of the servers of this machine, and other programs that use them.

import AviaryRecords
import Messages
package import ServerHosts
internal import ServerProbes
internal import Specs
import SystemCalls

extension ManagedEnsemble {
    /// Gives a server the ports that a change has committed for it while it was stopped.
    func followMove(of server: ServerFolder) throws {
        let (id, ports) = (ServerID(Int64(server.server.id)), server.server.ports)
        guard let own = server.members?.member(id) else { return }
        let client = own.client.map { Int($0.port) } ?? ports.client
        let saved = (Int(own.quorum.port), Int(own.election.port), client)
        guard saved != (ports.quorum, ports.election, ports.client),
            let members = try status().committed ?? state.spec?.membership(),
            members.member(id)?.role == own.role
        else { return }
        try server.writeAddresses(of: members, withPorts: true)
    }

    /// Binds the client ports that the spec of a new ensemble leaves open, by the server's position.
    ///
    /// If one is taken, all of them move. Otherwise the usual connect string would reach these
    /// servers and another ensemble. The ports for TLS move in the same way.
    mutating func reserveClientPorts() -> [Int: PortReservation] {
        let open = spec.servers.indices.filter { place in
            let host = Hosts.host(of: spec.servers[place], in: spec, folder: folder.path)
            return !spec.servers[place].arePortsChosen && host.reservesPorts != .elsewhere
        }
        let clients = takeTogether(open.map { spec.servers[$0].ports.client }, "")
        let secured = open.filter {
            spec.servers[$0].ports.secureClient != nil && spec.servers[$0].isOpen(\.secureClient)
        }
        let ports = secured.compactMap { spec.servers[$0].ports.secureClient }
        for (place, socket) in zip(secured, takeTogether(ports, " for TLS")) {
            spec.servers[place].ports.secureClient = socket.port
            socket.close()
        }
        return Dictionary(uniqueKeysWithValues: zip(open, clients))
    }

    /// Binds all these ports, or all ports that are 10, 20 and so on higher; none if neither is possible.
    private mutating func takeTogether(_ ports: [Int], _ purpose: String) -> [PortReservation] {
        let others = Set(spec.servers.flatMap(\.ports.all)).subtracting(ports)
        var taken: Int?
        for shift in stride(from: 0, to: min(5000, 65536 - (ports.max() ?? 0)), by: 10) {
            var sockets: [PortReservation] = []
            for port in ports.map({ $0 + shift }) {
                guard !others.contains(port),
                    let socket = PortReservation.takeUnmarked(port, isLoopback: false)
                else {
                    taken = taken ?? port
                    break
                }
                sockets.append(socket)
            }
            guard sockets.count == ports.count else {
                for socket in sockets { socket.close() }
                continue
            }
            if let taken {
                let new = sockets.map { String($0.port) }.joined(separator: ", ")
                let who = ports.count == 1 ? "server uses port" : "servers use the ports"
                movedPorts.append(
                    "Port \(taken) is in use. The \(who) \(new)\(purpose) from now on.")
            }
            return sockets
        }
        return []
    }

    /// Binds the ports of a server; `client` is its client port, if that is bound already.
    ///
    /// `isRestart`: the server has run at these ports before, and the other servers may need it.
    mutating func reserve(
        _ place: Int, mayMove: Bool, isRestart: Bool = false, client: PortReservation? = nil
    ) throws(LauncherError) -> [(name: String, socket: PortReservation)] {
        let server = spec.servers[place]
        let use = Hosts.host(of: server, in: spec, folder: folder.path).reservesPorts
        if use == .elsewhere { return [] }
        let isLocal = ["localhost", "127.0.0.1"].contains(server.host.lowercased())
        let standard = server.ports.client
        var reserved: [(name: String, socket: PortReservation)] = []
        var wanted: [(String, WritableKeyPath<Ports, Int>)] = [("client", \.client)]
        // In a network of its own, the other ports cannot collide with those of this machine.
        if use == .handedOver { wanted += [("election", \.election), ("quorum", \.quorum)] }
        for (name, key) in wanted {
            let port = server.ports[keyPath: key]
            let isLoopback = isLocal && name != "client"
            let detoured = DetouredPort(rawValue: name).flatMap { name in
                detour?.take(name, port, of: server.id, orAny: mayMove)
            }
            guard
                let socket = (name == "client" ? client : detoured)
                    ?? (isRestart
                        ? PortReservation.takeBack(port, isLoopback: isLoopback)
                        : PortReservation.take(port, isLoopback: isLoopback, orAny: mayMove))
            else {

                for each in reserved { each.socket.close() }
                guard !PortReservation.isForbidden(port) else {
                    throw LauncherError(
                        "port \(port), the \(name) port of server \(server.id), can only be opened by "
                            + "root. Choose a port above 1023 in the spec: servers, ports, \(name)")
                }
                if let other = spec.servers[..<place].first(where: { $0.ports.all.contains(port) })
                {
                    throw LauncherError(
                        .wrong,
                        "servers \(other.id) and \(server.id) both have port \(port). On one machine, "
                            + "each server needs ports of its own, also at another address")
                }
                let holder = EnsembleHome.holder(of: port, beside: folder).map {
                    "\($0.name): '\($0.remedy)' stops it" as Message
                }
                // A start never changes the addresses of members.
                let apply: Message = state.hasBegun ? " and type \(run: .apply, "SPEC")" : ""
                let other: Message =
                    "another program\(MachineTools.here.remark(at: port)). Stop it, or choose another "
                    ++ "port in the spec (servers, ports, \(name))\(apply). (After a connection has ended, its "
                    ++ "port stays in use for a minute)"
                throw LauncherError(
                    "port \(port), the \(name) port of server \(server.id), is taken by "
                        ++ (holder ?? other))
            }
            spec.servers[place].ports[keyPath: key] = socket.port
            // A server that opens the port itself must find it free.
            if use == .lookedAt { socket.close() } else { reserved.append((name, socket)) }
        }
        if mayMove { chooseOtherPorts(place, shift: spec.servers[place].ports.client - standard) }
        return reserved
    }

    /// Chooses free ports for services that clients do not look for at a certain port.
    ///
    /// The server binds these ports itself, so nothing reserves them. They move as far as the client
    /// port, which is reserved: so ensembles that start at the same time do not choose the same ones. Only the port for
    /// TLS stays if it is free, because clients look for it.
    private mutating func chooseOtherPorts(_ place: Int, shift: Int) {
        let open = spec.servers[place].openServices.names
        for (name, key) in Ports.services where open.contains(name) {
            guard let port = spec.servers[place].ports[keyPath: key] else { continue }
            // The range of `PortReservation.take` is 5000 ports long.
            var free: PortReservation?
            for candidate in stride(from: port + shift, to: 65536, by: 5000)
            where free == nil && candidate > 0 && name != "secureClient" {
                free = .takeUnmarked(candidate, isLoopback: false)
            }
            guard let socket = free ?? .take(port, isLoopback: false, orAny: true) else {
                continue
            }
            spec.servers[place].ports[keyPath: key] = socket.port
            socket.close()
        }
    }
}

extension ServerFolder {
    /// Whether clients of `localhost` can reach another program, which has the client port at `::1`.
    package var isClientPortShadowed: Bool {
        let port = server.ports.client
        guard spec.runtime == .process, clientHost == "localhost",
            StreamSocket.isAnswered(port, at: "::1")
        else { return false }
        if clientAddress == "127.0.0.1" { return true }
        // A server that listens at all addresses may answer there itself.
        let answer = ProbeAddress.ask(
            "conf", [ProbeAddress(host: "::1", port: port, security: clientPlace.security)])[0]
        return isDataDirectory(shownIn: answer ?? "") == false
    }
}
