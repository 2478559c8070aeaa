import AviaryRecords
import Quorum
import Tree

// The fields in the answers of the AdminServer. They are the same as in Apache ZooKeeper.

extension ServerReport {
    func fields(_ command: AdminCommand) -> [AdminValue.Field] {
        func one(_ name: String, _ value: AdminValue) -> [AdminValue.Field] {
            [AdminValue.Field(name, value)]
        }
        switch command {
        case .configuration: return configurationFields
        case .dirs:
            let sizes = fileSizes
            return one("datadir_size", .integer(sizes.data))
                + one("logdir_size", .integer(sizes.log))
        case .environment:
            return one("zookeeper.version", .text(settings.description.version))
                + settings.description.environment.map { AdminValue.Field($0.key, .text($0.value)) }
        case .getTraceMask: return one("tracemask", .integer(statistics.traceMask))
        case .hash: return one("digests", .list(digests.map(\.value)))
        case .initialConfiguration:
            return one("initial_configuration", AdminValue(settings.description.initialText))
        case .isReadOnly: return one("read_only", .bool(isReadOnly))
        case .lastSnapshot:
            let zxid = newestSnapshot?.zxid ?? Zxid.none
            return one("zxid", .text(zxid.hex))
                + one("timestamp", .integer(newestSnapshot?.seconds ?? -1))
        case .monitor:
            return samples.flatMap(\.keysAndValues).map { AdminValue.Field($0.key, $0.value) }
        case .observers: return observerFields
        case .systemProperties:
            return settings.description.properties.sorted { $0.key < $1.key }
                .map { AdminValue.Field($0.key, .text($0.value)) }
        case .votingView: return one("current_config", votingView)
        case .watchSummary: return watchSummaryFields
        default: return []
        }
    }

    private var configurationFields: [AdminValue.Field] {
        let description = settings.description
        var fields = [AdminValue.Field("client_port", .number(description.clientPort))]
        if description.secureClientPort >= 0 {
            fields.append(
                AdminValue.Field("secure_client_port", .number(description.secureClientPort)))
        }
        return fields + [
            AdminValue.Field("data_dir", .text(description.dataDirectory)),
            AdminValue.Field("data_log_dir", .text(description.logDirectory)),
            AdminValue.Field("tick_time", .number(settings.tickTimeMilliseconds)),
            AdminValue.Field("max_client_cnxns", .number(settings.connectionsPerAddressMax)),
            AdminValue.Field("min_session_timeout", .number(settings.timeoutMin)),
            AdminValue.Field("max_session_timeout", .number(settings.timeoutMax)),
            AdminValue.Field("server_id", .number(settings.server.rawValue)),
            AdminValue.Field(
                "client_port_listen_backlog", .number(description.clientPortListenBacklog)),
        ] + quorumFields
    }

    /// The additional fields of an ensemble: the word `conf` shows them, but Apache ZooKeeper's
    /// command does not.
    ///
    /// They include the members in force, with their version last.
    private var quorumFields: [AdminValue.Field] {
        guard let quorum = settings.quorum else { return [] }
        return [
            AdminValue.Field("init_limit", .number(quorum.initLimit)),
            AdminValue.Field("sync_limit", .number(quorum.syncLimit)),
            AdminValue.Field("membership", .text(membership.text)),
        ]
    }

    private func sizeFields(_ sizes: SizeStatistics) -> AdminValue {
        .object([
            AdminValue.Field("last_buffer_size", .integer(sizes.last)),
            AdminValue.Field("min_buffer_size", .integer(sizes.min)),
            AdminValue.Field("max_buffer_size", .integer(sizes.max)),
        ])
    }

    var serverFields: [AdminValue.Field] {
        var fields = [
            AdminValue.Field("version", .text(settings.description.version)),
            AdminValue.Field("read_only", .bool(isReadOnly)),
            AdminValue.Field("server_stats", .object(serverStatistics)),
            AdminValue.Field("client_response", sizeFields(statistics.replySize)),
        ]
        if case .leading = role {
            fields.append(
                AdminValue.Field("proposal_stats", sizeFields(statistics.proposalSize)))
        }
        return fields + [AdminValue.Field("node_count", .number(tree.nodeCount))]
    }

    private var serverStatistics: [AdminValue.Field] {
        let sizes = fileSizes, latency = statistics.latency
        return [
            AdminValue.Field("packets_sent", .integer(statistics.packetsSent)),
            AdminValue.Field("packets_received", .integer(statistics.packetsReceived)),
            AdminValue.Field(
                "fsync_threshold_exceed_count", .integer(statistics.slowSyncs)),
            AdminValue.Field("client_response_stats", sizeFields(statistics.replySize)),
            AdminValue.Field("data_dir_size", .integer(sizes.data)),
            AdminValue.Field("log_dir_size", .integer(sizes.log)),
            AdminValue.Field("provider_null", .bool(false)),
            AdminValue.Field("last_processed_zxid", .integer(lastZxid.rawValue)),
            AdminValue.Field("outstanding_requests", .number(outstandingRequests)),
            AdminValue.Field("server_state", .text(modeName)),
            AdminValue.Field("avg_latency", .decimal(latency.average)),
            AdminValue.Field("max_latency", .integer(latency.greatest)),
            AdminValue.Field("min_latency", .integer(latency.minimum)),
            AdminValue.Field("num_alive_client_connections", .number(clients.count)),
            AdminValue.Field("auth_failed_count", .integer(statistics.authenticationFailures)),
            AdminValue.Field("non_mtlsremote_conn_count", .integer(statistics.nonMutualRemote)),
            AdminValue.Field("non_mtlslocal_conn_count", .integer(statistics.nonMutualLocal)),
            AdminValue.Field("uptime", .integer(now.monotonicMilliseconds - stopwatch.startedAt)),
        ]
    }
}
