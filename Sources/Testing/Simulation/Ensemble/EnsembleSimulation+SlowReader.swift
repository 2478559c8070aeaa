import AviaryRecords
import ServerCore

// A client that pings keeps its session, also while it is behind with reading. Faults may end any
// session, so this client comes when the ensemble has settled.

extension EnsembleSimulation {
    /// Lets a client ping for two timeouts, while the driver of its server holds back all its requests.
    func checkSlowReader() {
        guard seed % 8 == 3, powerGoesAt == nil else { return }
        let hosts = clients.filter(\.isDone).compactMap(\.home)
        guard !hosts.isEmpty else { return }
        let host = hosts[random.below(hosts.count)]
        let server = servers[host]
        server.lastConnection += 1
        let id = ConnectionID(server.lastConnection)
        guard let replica = server.replica,
            replica.clientConnected(id, address: [10, 0, 0, 2], port: 1, moment(host))
        else { return }
        func send(_ frame: [UInt8]) {
            guard server.replica === replica else { return }
            receivedFromClient(.received(frame), id, host)
            queue.schedule(.deadline(host: host, life: server.life), at: now)
            run(until: now + 400_000)
        }
        var client = SimulatedClient(number: clients.count, host: host)
        let lives = servers.map(\.life)
        server.unread[id] = []
        send(client.connectFrame())
        guard replica.isEstablished(id) else { return }
        server.paused.insert(id)
        for _ in 0..<8 { send(client.frame(.ping, now: now, lastWrite: .zero, padding: 0)) }
        // A crash can be left over from the time of faults.
        guard lives == servers.map(\.life) else { return }
        count("slow reader")
        if !replica.isEstablished(id) {
            fail("a client that pings loses its session or connection at server \(server.id)")
        }
    }
}
