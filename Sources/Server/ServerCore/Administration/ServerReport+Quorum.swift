import AviaryJute
import AviaryRecords
import Formats
import Quorum

// The AdminServer's answers about the ensemble.

extension ServerReport {
    var leaderAnswer: AdminAnswer {
        guard let quorum, let leader = quorum.leader else {
            return AdminAnswer(error: "server is not initialized")
        }
        let hosts = membership.member(leader).map { Set($0.quorumEndpoints.map(\.host)) }
        let leaderHosts = hosts.map { $0.map(\.description).sorted().joined(separator: "|") }
        return AdminAnswer([
            JSONValue.Field("is_leader", .bool(leader == settings.server)),
            JSONValue.Field("leader_id", .number(leader.rawValue)),
            JSONValue.Field(
                "leader_ip", JSONValue(leaderHosts)),
        ])
    }

    var votingView: JSONValue {
        .object(
            membership.members.filter { $0.role == .participant }.map { member in
                JSONValue.Field(
                    "\(member.id)",
                    .fields([
                        "server_addresses": .list(member.quorumEndpoints.map(text)),
                        "election_addresses": .list(member.electionEndpoints.map(text)),
                        "client_address": .string(clientAddress(of: member)),
                        "learner_type": .string("participant"),
                    ]))
            })
    }

    /// Returns a member's client address.
    ///
    /// If the configuration has none, only this server's own address is known.
    private func clientAddress(of member: Member) -> String {
        if let client = member.client { return "\(client)" }
        return member.id == settings.server ? "0.0.0.0:\(settings.description.clientPort)" : ""
    }

    private func text(_ endpoint: Endpoint) -> JSONValue { .string("\(endpoint)") }

    var zabFields: [JSONValue.Field] {
        guard let quorum, let own = membership.member(settings.server) else {
            return [
                JSONValue.Field("voting", .bool(false)), JSONValue.Field("zabstate", .string("")),
            ]
        }
        let zxid = lastZxid
        return [
            JSONValue.Field("myid", .number(settings.server.rawValue)),
            JSONValue.Field("is_leader", .bool(quorum.leader == settings.server)),
            JSONValue.Field("quorum_address", addresses(own.quorumEndpoints)),
            JSONValue.Field("election_address", addresses(own.electionEndpoints)),
            JSONValue.Field("client_address", .string(clientAddress(of: own))),
            JSONValue.Field("voting", .bool(own.role == .participant)),
            JSONValue.Field("last_zxid", .string("0x\(zxid.hex)")),
            JSONValue.Field("zab_epoch", .number(zxid.epoch.rawValue)),
            JSONValue.Field("zab_counter", .number(zxid.counter)),
            JSONValue.Field("zabstate", .string(quorum.phase.rawValue)),
        ]
    }

    /// Returns the addresses in Apache ZooKeeper's fields.
    ///
    /// This server does not test which of them are reachable.
    private func addresses(_ endpoints: [Endpoint]) -> JSONValue {
        let all = JSONValue.list(endpoints.map(text))
        let own = endpoints.first.map(text) ?? .string("")
        let ports = Set(endpoints.map(\.port)).sorted()
        let hosts = Set(endpoints.map { "\($0.host)" }).sorted()
        return .fields([
            "empty": .bool(endpoints.isEmpty), "all_addresses": all,
            "wildcard_addresses": .list(ports.map { .string("0.0.0.0:\($0)") }),
            "all_ports": .list(ports.map { .number($0) }),
            "all_host_strings": .list(hosts.map { .string($0) }), "reachable_address": own,
            "all_reachable_addresses": all, "all_reachable_addresses_or_all": all,
            "reachable_or_one": own, "one": own,
        ])
    }

    var observerFields: [JSONValue.Field] {
        let offset = now.wallMilliseconds - now.monotonicMilliseconds
        return [
            JSONValue.Field(
                "synced_observers", .number(observers.filter(\.isSynchronized).count)),
            JSONValue.Field(
                "observers",
                .list(
                    observers.map { observer in
                        .fields([
                            "remote_socket_address": .string(
                                statistics.learnerAddresses[observer.link].map { "/\($0)" }
                                    ?? ""), "sid": .number(observer.server.rawValue),
                            "established": .number(observer.establishedAt + offset),
                            "queued_packets": .integer(0), "queued_packets_size": .integer(0),
                            "packets_received": .number(observer.packetsReceived),
                            "packets_sent": .number(observer.packetsSent),
                            "requests": .number(observer.requests),
                            "last_zxid": .number(observer.lastZxid.rawValue),
                        ])
                    })),
        ]
    }
}
