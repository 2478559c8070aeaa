import AviaryJute
import AviaryRecords

// Two new servers with one id join an ensemble at rest.

extension QuorumSimulation {
    /// Checks that one of them serves, and that the other does not push it out.
    func joinTwins() {
        let id = ServerID(Int64(servers.count + 1))
        for _ in 0..<2 {
            let place = Endpoint(host: "host", port: UInt16(servers.count + 1))
            let member = Member(
                id: id, quorum: place, election: place, client: nil, role: .observer)
            queue.schedule(.start(host: servers.count), at: now + random.number(0...20_000))
            servers.append(SimulatedPeer(member: member, disk: ToyDisk()))
        }
        run(until: now + 2_000_000)
        let twins = servers.suffix(2)
        let links = twins.map { $0.isServing ? $0.quorumLinks : nil }
        run(until: now + 2_000_000)
        if twins.count(where: \.isServing) != 1
            || links != twins.map({ $0.isServing ? $0.quorumLinks : nil })
        {
            fail("S25: two servers with the id \(id) push each other out: \(summary)")
        }
    }

    /// Returns the members in the files of a server; one that joins lists itself too.
    func members(knownTo server: SimulatedPeer) -> Membership {
        var known = server.list ?? membership
        if known.member(server.member.id) == nil { known.members.append(server.member) }
        return known
    }
}
