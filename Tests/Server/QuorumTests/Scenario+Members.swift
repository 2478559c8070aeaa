import AviaryJute
import AviaryRecords
import Quorum

@testable import Simulation

// Changes of the members in a scenario: the verbs, and what each server writes to its files.

extension Scenario {
    /// `join 4`: starts a new server as an observer with its own configuration.
    func join(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let number = try verb.number(0)
        guard number == servers.count + 1 else {
            throw verb.mistake("the next server is \(servers.count + 1)")
        }
        let newest = servers.map(\.membership).max { $0.version < $1.version }
        var server = Server(member: Scenario.member(number, .observer))
        server.membership = newest ?? server.membership
        server.membership.version = 0
        server.membership.members.append(server.member)
        server.disk = ToyDisk()
        servers.append(server)
        start(number - 1)
    }

    /// `list 3 for 1 2`: from their next start, the files of servers 1 and 2 list the first three servers.
    func editList(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let members = servers.prefix(try verb.number(0)).map(\.member)
        guard try verb.word(1) == "for" else { throw verb.mistake("for which servers?") }
        for place in 2..<verb.words.count {
            servers[try host(verb, place)].membership = Membership(version: 0, members: members)
        }
    }

    /// `reconfig 3 add 4`, `reconfig 3 remove 1`, `reconfig 3 observer 2`: server 3 is the leader.
    func reconfigure(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let host = try verb.number(0) - 1
        let number = try verb.number(2)
        guard servers.indices.contains(host), var next = servers[host].peer?.membership else {
            throw verb.mistake("server \(host + 1) is down")
        }
        next.members.removeAll { $0.id == ServerID(Int64(number)) }
        switch try verb.word(1) {
        case "add": next.members.append(Scenario.member(number, .participant))
        case "observer": next.members.append(Scenario.member(number, .observer))
        case "remove": break
        default: throw verb.mistake("add, remove or observer")
        }
        next.members.sort { $0.id < $1.id }
        guard servers[host].peer?.canActivate(next) ?? false else {
            return note(host, "refuses: too few of the next voters follow it")
        }
        propose(next, host)
    }

    /// `handover 3 1`: asks the leader, server 3, to let server 1 lead.
    func handOver(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let host = try verb.number(0) - 1
        let successor = ServerID(Int64(try verb.number(1)))
        guard servers.indices.contains(host), let members = servers[host].peer?.membership else {
            throw verb.mistake("server \(host + 1) is down")
        }
        guard servers[host].peer?.handOver(to: successor, keepsMembers: true, now: now) ?? false
        else {
            return note(host, "refuses: \(successor) could not lead")
        }
        propose(members, host)
    }

    private func propose(_ members: Membership, _ host: Int) {
        guard let zxid = servers[host].peer?.nextZxid else { return }
        let header = TransactionHeader(
            session: SessionID(1), cxid: Xid(1), zxid: zxid, time: 0, type: .reconfig)
        var members = members
        members.version = zxid.rawValue
        let body = TransactionBody.reconfig(
            "/zookeeper/config", data: Array(members.text.utf8), version: -1)
        propose(Transaction(header: header, body: body).encoded, host)
        drive(host)
    }

    static func member(_ number: Int, _ role: MemberRole) -> Member {
        let host = ByteString("host\(number)")
        return Member(
            id: ServerID(Int64(number)), quorum: Endpoint(host: host, port: 1),
            election: Endpoint(host: host, port: 2), client: nil, role: role)
    }

    /// Keeps a configuration as the server's files do; the server reads it again when it starts.
    func keep(_ membership: Membership, inForce: Bool, _ host: Int) {
        guard inForce else {
            servers[host].proposed = membership
            return
        }
        // As in `MembershipFiles`: a joining server keeps its own configuration until it is a
        // member.
        let isJoining = servers[host].membership.version == 0
        let isMember = membership.member(servers[host].member.id) != nil
        if isMember || !isJoining { servers[host].membership = membership }
        note(host, "is in configuration \(membership.told)")
    }
}

extension Membership {
    fileprivate var told: String {
        let all = members.map { "\($0.id)\($0.role == .observer ? " (observes)" : "")" }
        return "\(Zxid(version).told): " + all.joined(separator: " ")
    }
}
