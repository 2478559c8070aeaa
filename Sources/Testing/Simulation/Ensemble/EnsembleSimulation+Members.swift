import AviaryRecords

// Changes of members: the requests of an operator, and the checks of the configurations.

extension EnsembleSimulation {
    /// The newest configuration that any server has put into force.
    var newestMembership: Membership {
        configurations.last ?? membership
    }

    /// Records and checks a configuration that a server has put into force.
    func noteInForce(_ membership: Membership, _ host: Int) {
        trace { "\(servers[host].id) is in the configuration \(membership.text)" }
        let place = configurations.lastIndex { $0.version <= membership.version }
        if let place, configurations[place].version == membership.version {
            if configurations[place] != membership {
                fail("two configurations have the version \(membership.version)")
            }
        } else {
            configurations.insert(membership, at: place.map { $0 + 1 } ?? 0)
        }
        if membership.version < servers[host].newestInForce {
            fail("server \(host + 1) returns to the older configuration \(membership.version)")
        }
        servers[host].newestInForce = membership.version
        servers[host].membership = membership
        if membership.version > 0, membership.member(servers[host].id) != nil {
            servers[host].hasJoined = true
        }
    }

    /// Adds a member, removes one, changes its role, or asks for another leader.
    func changeMembers(_ number: Int) {
        let newest = newestMembership
        let server = random.number(1...servers.count)
        let id = naming.id(server)
        if random.chance(1, in: 4) { return send(number, .handOver(to: Int(id.rawValue))) }
        let member = newest.member(id)
        let role: MemberRole = random.chance(1, in: 3) ? .observer : .participant
        let joining = "server.\(id)=\(naming.member(server, role))"
        switch (member, random.below(3)) {
        case (nil, _), (_?, 0):
            send(number, .reconfigure(joining: joining, leaving: nil, version: -1))
        case (_?, 1):
            send(number, .reconfigure(joining: nil, leaving: "\(id)", version: -1))
        default:
            // Replace one member by another.
            let other = naming.id(random.number(1...servers.count))
            send(number, .reconfigure(joining: joining, leaving: "\(other)", version: -1))
        }
    }
}
