import AviaryRecords

// The trap of kept connections: a client leaves a write with one server and continues at another one,
// and then the leader is lost. The first server must not send that write to the next leader.
extension EnsembleSimulation {
    func abandonWrite(_ number: Int) {
        let former = clients[number].target
        guard let leader = leaders.first, leader != former else { return }
        count("write abandoned")
        network.block(from: former, to: leader)
        clients[number].operationCount += 1
        send(number, .create(Path("/c\(number)-\(clients[number].operationCount)")))
        clients[number].disconnect()
        dial(number, at: random.chance(1, in: 2) ? leader : nil)
        if clients[number].target == leader { lastHandshake = clients[number].end }
        queue.schedule(.depose(host: leader, isCutOff: false), at: now + random.number(0...100_000))
    }

    /// Cuts a leader off from the other servers, and lets it crash a moment later.
    func depose(_ host: Int, isCutOff: Bool) {
        guard !isCalm else { return }
        if isCutOff {
            crash(host)
            return healNetwork()
        }
        for other in servers.indices where other != host { network.block(from: host, to: other) }
        queue.schedule(.depose(host: host, isCutOff: true), at: now + 10_000)
    }
}
