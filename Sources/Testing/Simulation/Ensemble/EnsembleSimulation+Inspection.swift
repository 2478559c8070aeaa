import AviaryJute
import AviaryRecords

// The final checks: an inspector reads all znodes of each server. All acknowledged znodes must
// exist, no ephemeral znodes of ended sessions, and all servers must have the same znodes.

extension EnsembleSimulation {
    /// Disconnects the clients without closing their sessions, and starts one inspector for each
    /// server.
    func beginInspection() {
        for number in clients.indices {
            if let end = clients[number].end { network.close(end, now: now) }
            clients[number].state = .vanished
            clients[number].end = nil
        }
        for host in servers.indices where admin == nil || servers[host].isKnown {
            let number = clients.count
            var inspector = SimulatedClient(number: number, host: servers.count + number)
            inspector.home = host
            clients.append(inspector)
            queue.schedule(.client(number), at: now + 100_000)
        }
    }

    /// Reads a server once: a sync, then the names, then each znode.
    func inspect(_ number: Int) {
        guard clients[number].pending.isEmpty else { return }
        if clients[number].wantsList {
            clients[number].wantsList = false
            clients[number].found = [:]
            clients[number].names = nil
            send(number, .sync)
            send(number, .list)
            return
        }
        guard let names = clients[number].names else {
            clients[number].wantsList = true
            return
        }
        let missing = names.filter { clients[number].found[$0] == nil }
        if missing.isEmpty {
            compare(number, names)
        } else {
            for path in missing.prefix(200) { send(number, .get(path)) }
        }
    }

    func receivedList(_ number: Int, _ body: [UInt8]) {
        guard let children = EnsembleSimulation.children(in: body) else { return }
        // Ephemeral znodes of disconnected clients may exist a little longer. Reading the names
        // again is cheap, because no data was read yet.
        if children.contains(where: { $0.bytes.first == UInt8(ascii: "e") }) { return }
        var names = children.map(Path.root.appending)
        // The zxid of this znode is the version of the configuration. All servers must end with the
        // same one.
        names.append("/zookeeper/config")
        clients[number].names = names.sorted()
    }

    /// Returns the names below the root in a list reply, without `zookeeper`.
    static func children(in body: [UInt8]) -> [ByteString]? {
        var reader = JuteReader(body.rawSpan)
        guard let count = try? reader.readInt32(), count >= 0 else { return nil }
        var names: [ByteString] = []
        for _ in 0..<count {
            guard let name = try? reader.readString() else { return nil }
            if name != "zookeeper" { names.append(name) }
        }
        return names
    }

    /// Compares the znodes of a server with the promises to clients.
    private func compare(_ number: Int, _ names: [Path]) {
        promises.checkEnd(clients[number].found, fail)
        let lost = acknowledged.subtracting(names)
        if !lost.isEmpty {
            let example = lost.map(\.description).sorted().prefix(5)
            fail("server \(clients[number].target + 1) has lost \(example)")
        }
        clients[number].isDone = true
    }

    /// Whether all servers were inspected and have the same znodes.
    var isSettled: Bool {
        guard isCalm else { return false }
        let inspectors = clients.filter { $0.home != nil }
        guard !inspectors.isEmpty, inspectors.allSatisfy(\.isDone) else { return false }
        for inspector in inspectors where inspector.found != inspectors[0].found {
            let paths = Set(inspector.found.keys).union(inspectors[0].found.keys).filter {
                inspector.found[$0] != inspectors[0].found[$0]
            }
            fail(
                "server \(inspector.target + 1) differs from server"
                    + " \(inspectors[0].target + 1) in "
                    + paths.sorted { $0.description < $1.description }.prefix(5).map {
                        "\($0) (\(inspector.found[$0] ?? .none), \(inspectors[0].found[$0] ?? .none))"
                    }.joined(separator: ", "))
        }
        return true
    }
}
