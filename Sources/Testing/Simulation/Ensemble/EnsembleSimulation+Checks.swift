import AviaryRecords
import Quorum
import ServerCore

// Checks servers after every step: their packets, their trees, and the data that would survive a
// power failure at that moment.

extension EnsembleSimulation {
    /// Checks the bytes that a server sends to another one.
    func check(_ bytes: [UInt8], _ end: SimulatedNetwork.End, _ host: Int) {
        guard slips == nil, let disk = servers[host].disk, let to = network.host(at: end.opposite),
            to < servers.count
        else { return }
        let servers = servers
        packetChecker.sent(
            bytes,
            PacketChecker.Link(
                connection: end.connection, from: servers[host].id, to: servers[to].id),
            disk.checked, streamsFollow: true,
            governing: { zxid in governing(zxid, on: host) },
            copies: { servers.map { ($0.id, $0.lastVouched) } }, fail)
    }

    /// Returns the configurations whose quorums must agree.
    ///
    /// For the start of an epoch this is the configuration of the leader. For a transaction it is
    /// the configuration in force, and for a change of members both the old and the new one.
    private func governing(_ zxid: Zxid, on host: Int) -> [Membership] {
        guard isReconfiguring, !zxid.isEpochStart else {
            // A change in the leader's log needs its own quorum too.
            let server = servers[host]
            guard let change = server.proposed, change.version > server.membership.version,
                Zxid(change.version) <= server.lastDurable
            else { return [server.membership] }
            return [server.membership, change]
        }
        guard let newest = configurations.lastIndex(where: { Zxid($0.version) <= zxid }) else {
            return [membership]
        }
        let isChange = Zxid(configurations[newest].version) == zxid
        return Array(configurations[(isChange ? max(0, newest - 1) : newest)...newest])
    }

    /// Checks a server that has performed effects.
    func look(at replica: Replica, _ host: Int) {
        if let slips { return slips.look(at: replica, servers[host]) }
        let server = servers[host]
        if let reason = storageChecker.failure { fail(reason) }
        if replica.metrics[.digestMismatchesCount] > 0, sickness?.damaged != host {
            fail("S7: server \(server.id) has a different tree than its leader")
        }
        switch replica.currentRole {
        case .looking, .failed, .standalone:
            server.isServing = false
            return
        case .following, .observing:
            packetChecker.delivers(server.id, replica.applied, fail)
            if !server.isServing {
                packetChecker.serves(server.id, delivered: replica.applied, fail)
                checkConfiguration(of: server, at: replica.applied)
            }
        case .leading(let epoch):
            packetChecker.leads(epoch, with: server.lastDurable)
            let servers = servers
            packetChecker.delivers(
                server.id, leading: replica.applied,
                governing: { zxid in governing(zxid, on: host) },
                copies: { servers.map { ($0.id, $0.lastVouched) } }, fail)
        }
        server.isServing = true
        holders?.check(replica, of: server.id)
        checkConfiguration(replica, server)
        if sickness?.damaging != host { compareTrees(replica, server) }
    }

    /// Checks that the configuration of a server is committed, and that a leader is a voter in it.
    private func checkConfiguration(_ replica: Replica, _ server: SimulatedServer) {
        let version = Zxid(server.membership.version)
        if !version.isEpochStart, version > packetChecker.highest {
            fail("server \(server.id) uses configuration \(version), which is not committed")
        }
        if case .leading = replica.currentRole, !server.membership.isVoter(server.id) {
            fail("server \(server.id) leads, but is no voter in configuration \(version)")
        }
    }

    /// Checks that a learner serves clients only with the configuration that belongs to its
    /// history.
    private func checkConfiguration(of server: SimulatedServer, at zxid: Zxid) {
        guard isReconfiguring,
            let due = configurations.last(where: { Zxid($0.version) <= zxid }),
            server.membership.version < due.version
        else { return }
        fail(
            "server \(server.id) serves at \(zxid) in configuration"
                + " \(Zxid(server.membership.version)), but its history has \(Zxid(due.version))")
    }

    /// Checks that a server does not accept a client that has seen newer transactions than the
    /// server.
    func checkAdmission(_ id: ConnectionID, _ end: SimulatedNetwork.End, _ host: Int) {
        guard let replica = servers[host].replica, servers[host].clientEnds[id] != nil,
            servers[host].unread[id]?.isEmpty ?? false,
            let from = network.host(at: end.opposite), from < RecipeGuests.firstHost,
            case let client = clients[from - servers.count],
            client.end == end.opposite, client.state == .connecting,
            client.lastZxid > replica.applied
        else { return }
        fail(
            "client \(client.number) has seen \(client.lastZxid), server \(host + 1) accepts it at"
                + " \(replica.applied)")
    }

    /// Checks L2: servers that have applied the same transactions have the same tree.
    private func compareTrees(_ replica: Replica, _ server: SimulatedServer) {
        let digest = replica.treeDigest
        guard let known = digests[replica.applied] else {
            digests[replica.applied] = (digest, server.id)
            return
        }
        if known.digest != digest {
            fail(
                "S7: at \(replica.applied) the trees of \(known.server) and \(server.id) are not"
                    + " the same")
        }
    }
}
