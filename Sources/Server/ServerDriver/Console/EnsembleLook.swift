import AviaryRecords
import Configuration
import Formats
import ServerCore
import ServerProbes

/// The ensemble as one of its servers sees it, from its own state and the answers of the others.
struct EnsembleLook: Sendable {
    /// All members by id, or the standalone server.
    private(set) var servers: [ShownServer]
    /// The id of the leader; nil without one.
    let leader: Int?
    /// How many servers may fail; nil on a standalone server, and while that is unknown.
    let margin: QuorumMargin?

    /// The most events of all servers together.
    private static let eventsMax = 100

    init(
        _ own: ServerGlance, _ membership: Membership, places: [ServerID: ProbeAddress],
        _ answers: [ServerID: MemberAnswer], _ trail: ZxidTrail, scheme: String
    ) {
        guard !membership.members.isEmpty else {
            let place = places[own.id] ?? ProbeAddress(host: "localhost", port: 0)
            servers = [ShownServer(place: place, glance: own)]
            leader = Int(own.id.rawValue)
            margin = nil
            return
        }
        var shown = membership.members.map { member in
            let place = places[member.id] ?? ProbeAddress(member)
            let isVoter = member.role == .participant
            if member.id == own.id {
                return ShownServer(isVoter: isVoter, place: place, glance: own)
            }
            guard let answer = answers[member.id] else {
                var glance = ServerGlance(id: member.id)
                // Nothing is known about a server without a known port.
                if place.port > 0 { glance.state = .unreachable }
                return ShownServer(isVoter: isVoter, place: place, glance: glance)
            }
            var server = ShownServer(isVoter: isVoter, place: place, glance: answer.glance)
            let isOpen =
                answer.audience == .all
                || answer.audience == .loopback && HostName.isLoopback(place.host)
            if isOpen, let port = answer.partPort {
                let address = ProbeAddress(host: place.host, port: port).text
                server.console = "\(scheme)://\(address)/console"
            }
            return server
        }
        let leading = shown.first { $0.glance.state == .leader }
        for place in shown.indices {
            let glance = shown[place].glance
            guard let leader = leading?.glance.id, glance.zxid != nil else { continue }
            shown[place].lag = trail.lag(of: glance.id, behind: leader)
            shown[place].isLate = trail.isLate(glance.id, behind: leader)
        }
        let voters = shown.filter(\.isVoter)
        let synced = voters.filter { [.leader, .follower].contains($0.glance.state) }
        let isKnown = voters.allSatisfy { $0.glance.state != nil }
        let found = QuorumMargin(membership, synced: Set(synced.map(\.glance.id)))
        servers = shown
        leader = (leading?.glance.id ?? own.leader).map { Int($0.rawValue) }
        // A server with a leader has a majority, although a firewall can hide the ports of the others.
        let isHidden = found.mayFail == nil && own.leader != nil
        margin = isKnown && !isHidden ? found : nil
    }

    /// Notes where the console of a server is.
    mutating func nameConsole(of id: ServerID, _ address: String) {
        guard let place = servers.firstIndex(where: { $0.glance.id == id }) else { return }
        servers[place].console = address
    }

    private var isStandalone: Bool { servers.first?.glance.state == .standalone }

    /// How many servers may fail without an interruption for clients; nil if that is unknown, or if
    /// there is no majority.
    var mayFail: Int? { isStandalone ? 0 : margin?.mayFail }

    /// The number of voters that serve clients.
    var answering: Int {
        servers.count { server in
            server.isVoter && [.leader, .follower, .standalone].contains(server.glance.state)
        }
    }

    /// The last events of all servers, the oldest first.
    var events: [JSONValue] {
        let all = servers.flatMap { server in
            server.glance.events.map { (time: $0.time, server: server.id, text: $0.text) }
        }
        return all.sorted { ($0.time, $0.server) < ($1.time, $1.server) }
            .suffix(EnsembleLook.eventsMax).map { event in
                .fields([
                    "time": .integer(Int(event.time)), "server": .integer(event.server),
                    "text": .string(event.text),
                ])
            }
    }
}

extension ShownServer {
    var json: JSONValue {
        let product = glance.version.map {
            $0.contains("aviary") ? ServerProduct.aviary.name : ServerProduct.apache.name
        }
        return .object(
            [
                JSONValue.Field("id", .integer(id)), JSONValue.Field("isVoter", .bool(isVoter)),
                JSONValue.Field("host", .string(place.host)),
                JSONValue.Field("clientPort", place.port > 0 ? .integer(place.port) : .null),
                JSONValue.Field("product", JSONValue(product)),
                JSONValue.Field("lag", JSONValue(lag)), JSONValue.Field("isLate", .bool(isLate)),
                JSONValue.Field("console", JSONValue(console)),
            ] + glance.figures)
    }
}
