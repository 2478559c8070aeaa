// The metrics as Prometheus's JMX exporter shows them for Apache ZooKeeper.

import AviaryRecords
package import Configuration

/// What the beans of Apache ZooKeeper would tell about this server at one moment.
package struct JMXBeans: Sendable {
    private typealias Pairs = [(name: String, value: String)]

    /// The attributes of the server's bean, by the name of our metric.
    private static let attributes = [
        "avg_latency": "AvgRequestLatency", "min_latency": "MinRequestLatency",
        "max_latency": "MaxRequestLatency", "packets_received": "PacketsReceived",
        "packets_sent": "PacketsSent", "num_alive_connections": "NumAliveConnections",
        "outstanding_requests": "OutstandingRequests", "auth_failed_count": "AuthFailedCount",
        "last_client_response_size": "LastClientResponseSize",
        "min_client_response_size": "MinClientResponseSize",
        "max_client_response_size": "MaxClientResponseSize",
        "non_mtls_remote_conn_count": "NonMTLSRemoteConnCount",
        "non_mtls_local_conn_count": "NonMTLSLocalConnCount",
        "last_proposal_size": "LastProposalSize", "min_proposal_size": "MinProposalSize",
        "max_proposal_size": "MaxProposalSize",
    ]
    private static let treeAttributes = ["znode_count": "NodeCount", "watch_count": "WatchCount"]

    private let samples: [MetricSample]
    private let glance: ServerGlance
    private let membership: Membership

    /// Reads the state of a server; any thread can then make the text.
    package init(of replica: Replica, _ now: Moment) {
        glance = replica.glance(now)
        samples = replica.report.samples
        membership = replica.membership
    }

    /// The name of the server's bean in an ensemble, and the state of its peer.
    private var role: (bean: String?, state: String) {
        switch glance.state {
        case .leader: ("Leader", "leading")
        case .follower: ("Follower", "following")
        case .observer: ("Observer", "observing")
        default: (nil, "leaderelection")
        }
    }

    /// Returns the text for Prometheus.
    package func text(in dialect: JMXDialect, _ configuration: ServerConfiguration) -> String {
        var lines: [String: String] = [:]
        func add(_ attributes: Pairs, prefix: String = "", _ labels: Pairs) {
            let list = labels.map {
                "\(dialect.lowersLabels ? $0.name.lowercased() : $0.name)=\"\($0.value)\""
            }.joined(separator: ",")
            for (attribute, value) in attributes {
                let full = "zookeeper_\(prefix)\(attribute)"
                let name = dialect.lowersNames ? full.lowercased() : full
                lines[name, default: ""] += "\(name)\(list.isEmpty ? "" : "{\(list)}") \(value)\n"
            }
        }
        let id = "\(glance.id)", limits = JMXBeans.limits(configuration)
        let server = values(JMXBeans.attributes) + limits, tree = values(JMXBeans.treeAttributes)
        let size: Pairs = [("QuorumSize", "\(membership.voters.count)")]
        // A server without a leader has no bean: dashboards count the servers that have one.
        if glance.state == .standalone {
            add(server + tree, [])
            if dialect.isConfluent {
                let name = "StandaloneServer_port\(configuration.clientPort ?? 0)"
                add(tree, prefix: "InMemoryDataTree_", [("server_id", "1"), ("server_name", name)])
            }
        } else if dialect.isConfluent {
            let own: Pairs = [("server_id", id), ("server_name", "ReplicatedServer_id\(id)")]
            add(size, prefix: "status_", [("server_id", id)])
            add([("status", "1")], own + [("State", role.state)])
            if let bean = role.bean {
                // Confluent's dashboards ask for the tree with and without the name of its bean.
                add(server + tree, own + [("member_type", bean)])
                add(tree, prefix: "InMemoryDataTree_", own + [("member_type", bean)])
            }
        } else {
            let ticks: Pairs = [
                ("InitLimit", "\(configuration.initLimit)"),
                ("SyncLimit", "\(configuration.syncLimit)"),
            ]
            add(size, [])
            add(limits + ticks, [("replicaId", id)])
            for member in membership.members {
                add(
                    [("Leader", member.id == glance.leader ? "1" : "0")],
                    [("replicaId", "\(member.id)")])
            }
            if let bean = role.bean {
                let labels: Pairs = [("memberType", bean), ("replicaId", id)]
                // Later releases of the exporter add a suffix to counters.
                let counters: Pairs = server.filter { $0.name.hasPrefix("Packets") }
                    .map { ($0.name + "_total", $0.value) }
                add(server + counters, labels)
                add(tree, prefix: "InMemoryDataTree_", labels)
            }
        }
        return lines.sorted { $0.key < $1.key }.map { name, text in
            "# TYPE \(name) \(name.hasSuffix("_total") ? "counter" : "gauge")\n\(text)"
        }.joined()
    }

    private func values(_ names: [String: String]) -> Pairs {
        samples.compactMap { sample in
            guard let name = names[sample.name], let number = sample.number else { return nil }
            return (name, "\(number)")
        }
    }

    private static func limits(_ configuration: ServerConfiguration) -> Pairs {
        let tick = Int64(configuration.tickTime)
        let least = Int64(configuration.sessionTimeoutMin),
            most = Int64(configuration.sessionTimeoutMax)
        return [
            ("TickTime", "\(tick)"),
            ("MaxClientCnxnsPerHost", "\(configuration.connectionsPerAddressMax)"),
            ("MinSessionTimeout", "\(least < 0 ? 2 * tick : least)"),
            ("MaxSessionTimeout", "\(most < 0 ? 20 * tick : most)"),
        ]
    }
}
