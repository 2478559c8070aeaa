internal import AviaryRecords
import Ensembles
internal import Specs

/// The ports of new servers whose desired client ports still belong to servers that leave.
///
/// The desired spec has only the final ports. The record has an interim port from the first start of
/// its server on, so a change that continues after an interruption finds it there.
struct InterimPorts {
    private let wanted: EnsembleSpec
    /// The desired servers whose ports for clients differ at first, with those ports.
    private(set) var servers: [ServerSpec] = []

    init(from record: EnsembleSpec, to wanted: EnsembleSpec, isPortFree: (Int) -> Bool) {
        self.wanted = wanted
        // A running container cannot publish another port.
        guard wanted.runtime != .docker else { return }
        var used = Set((record.servers + wanted.servers).flatMap(\.ports.all))
        for server in wanted.servers {
            var interim = server
            if let known = record.servers.first(where: { $0.id == server.id }) {
                guard known.host == server.host, known.ports.quorum == server.ports.quorum,
                    known.ports.election == server.ports.election
                else { continue }
                interim.ports.client = known.ports.client
                interim.ports.secureClient = known.ports.secureClient
                interim.ports.metrics = known.ports.metrics
            } else {
                let held = heldPorts(beside: server, in: record)
                // A server with the quorum ports of another one waits until that one has left.
                guard held.isDisjoint(with: [server.ports.quorum, server.ports.election]) else {
                    continue
                }
                func usable(_ port: Int) -> Int {
                    guard held.contains(port) else { return port }
                    let free = (port..<65536).first { !used.contains($0) && isPortFree($0) } ?? port
                    used.insert(free)
                    return free
                }
                interim.ports.client = usable(server.ports.client)
                interim.ports.secureClient = server.ports.secureClient.map { usable($0) }
                interim.ports.metrics = server.ports.metrics.map { usable($0) }
            }
            if interim.ports != server.ports { servers.append(interim) }
        }
    }

    /// The interim client ports, for the planner.
    var clientPorts: [ServerID: UInt16] {
        var ports: [ServerID: UInt16] = [:]
        for server in servers {
            ports[ServerID(Int64(server.id))] = UInt16(clamping: server.ports.client)
        }
        return ports
    }

    /// Returns a desired server with the ports of its first start.
    func joiner(_ id: Int) -> ServerSpec? { (servers + wanted.servers).first { $0.id == id } }

    /// Returns the desired spec, without the TLS and metrics ports that servers of the record still hold.
    func reachable(beside record: EnsembleSpec) -> EnsembleSpec {
        var spec = wanted
        for (place, server) in wanted.servers.enumerated() {
            for service in [\Ports.secureClient, \.metrics] {
                guard let port = server.ports[keyPath: service], let interim = joiner(server.id),
                    heldPorts(beside: server, in: record).contains(port)
                else { continue }
                spec.servers[place].ports[keyPath: service] = interim.ports[keyPath: service]
            }
        }
        return spec
    }

    /// Returns the ports of the servers that leave the host of `server`.
    private func heldPorts(beside server: ServerSpec, in record: EnsembleSpec) -> Set<Int> {
        let leaving = record.servers.filter { old in
            old.host == server.host && !wanted.servers.contains { $0.id == old.id }
        }
        return Set(leaving.flatMap(\.ports.all))
    }
}
