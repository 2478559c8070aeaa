import AviaryJute
import AviaryRecords
import Quorum
import Tree

// The list of all metrics for monitors.

extension ServerReport {
    /// The oldest keys come first, because collectd reads only 4 KiB.
    var samples: [MetricSample] {
        [
            MetricSample("version", .text(settings.description.version)),
            MetricSample("server_state", .text(modeName)),
        ] + adminSamples + peerSamples + gaugeSamples + leaderSamples
            + settings.description.processFigures().map {
                MetricSample($0.key, .decimal($0.value))
            } + metrics.samples + quotaSamples + tracingSamples + plainClientSamples
            + applicationSamples
    }

    /// The port at which other servers ask for their part of the console.
    private var adminSamples: [MetricSample] {
        adminPort.map { [MetricSample("admin_port", .text("\($0)"))] } ?? []
    }

    /// The sessions with and without TLS, and the addresses of the first ten without it.
    private var plainClientSamples: [MetricSample] {
        guard settings.description.reportsPlainClients else { return [] }
        let all = clients.sorted.filter { $0.session != .none }
        let plain = all.filter { !$0.isSecure }
        let names = plain.prefix(10).map { "\(AddressCredential.text(of: $0.address)):\($0.port)" }
        return [
            MetricSample("tls_sessions", .gauge(Int64(all.count - plain.count))),
            MetricSample("plain_sessions", .gauge(Int64(plain.count))),
            MetricSample(
                "plain_clients", .text(names.isEmpty ? "none" : names.joined(separator: ","))),
        ]
    }

    private var peerSamples: [MetricSample] {
        guard let quorum else { return [] }
        var samples = [
            MetricSample("peer_state", .text(peerState ?? "")),
            MetricSample("quorum_size", .gauge(Int64(membership.voters.count))),
        ]
        if case .observing(let leader) = role {
            let master = quorum.master ?? leader
            samples.append(MetricSample("observer_master_id", .gauge(master.rawValue)))
        }
        if case .following = role, settings.quorum?.observerMasterPort != nil {
            let count = Int64(quorum.syncedObservers)
            samples.append(MetricSample("synced_observers", .gauge(count)))
        }
        return samples
    }

    private var gaugeSamples: [MetricSample] {
        let latency = statistics.latency, sizes = statistics.replySize
        func gauge(_ name: String, _ value: some BinaryInteger) -> MetricSample {
            MetricSample(name, .gauge(Int64(truncatingIfNeeded: value)))
        }
        return [
            MetricSample("avg_latency", .decimal(latency.average)),
            gauge("max_latency", latency.greatest),
            gauge("min_latency", latency.minimum),
            gauge("packets_received", statistics.packetsReceived),
            gauge("packets_sent", statistics.packetsSent),
            gauge("num_alive_connections", clients.count),
            gauge("outstanding_requests", outstandingRequests),
            gauge("uptime", now.monotonicMilliseconds - stopwatch.startedAt),
            gauge("znode_count", tree.nodeCount),
            gauge("watch_count", watches.count),
            gauge("ephemerals_count", tree.ephemeralCount),
            gauge("approximate_data_size", tree.approximateDataSize),
            gauge("global_sessions", sessions.timeouts.count),
            gauge("local_sessions", sessions.local.sessions.count),
            MetricSample("connection_drop_probability", .decimal("0.0")),
            gauge("last_client_response_size", sizes.last),
            gauge("max_client_response_size", sizes.max),
            gauge("min_client_response_size", sizes.min),
            gauge("outstanding_tls_handshake", metrics.outstandingHandshakes),
            gauge("auth_failed_count", statistics.authenticationFailures),
            gauge("non_mtls_remote_conn_count", statistics.nonMutualRemote),
            gauge("non_mtls_local_conn_count", statistics.nonMutualLocal),
        ]
    }

    private var leaderSamples: [MetricSample] {
        guard let status = quorum, case .leading = role else { return [] }
        let learners =
            status.syncedFollowers + status.syncedNonVotingFollowers + status.syncedObservers
            + status.pendingLearners
        let sizes = statistics.proposalSize
        let values: [(String, Int64)] = [
            ("learners", Int64(learners)), ("followers", Int64(status.syncedFollowers)),
            ("synced_followers", Int64(status.syncedFollowers)),
            ("synced_non_voting_followers", Int64(status.syncedNonVotingFollowers)),
            ("synced_observers", Int64(status.syncedObservers)),
            ("pending_syncs", Int64(status.pendingSyncs)),
            ("leader_uptime", now.monotonicMilliseconds - stopwatch.roleSince),
            ("outstanding_proposals", Int64(status.outstandingProposals)),
            ("last_proposal_size", sizes.last), ("max_proposal_size", sizes.max),
            ("min_proposal_size", sizes.min),
        ]
        let ids = Set(learnerIDs).sorted().map(\.description).joined(separator: ",")
        // Only the supervisor of the launcher's own ensembles needs the ids.
        let own =
            settings.description.reportsLearners
            ? [MetricSample("learner_ids", .text("[\(ids)]"))] : []
        return values.map { MetricSample($0.0, .gauge($0.1)) } + own
    }
}
