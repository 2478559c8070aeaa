import AviaryRecords
import Configuration
import Formats
import Quorum
import Tree

// The fields in the answers of the AdminServer. They are the same as in Apache ZooKeeper.

extension ServerReport {
    func fields(_ command: AdminCommand) -> [JSONValue.Field] {
        func one(_ name: String, _ value: JSONValue) -> [JSONValue.Field] {
            [JSONValue.Field(name, value)]
        }
        switch command {
        case .configuration: return configurationFields
        case .dirs:
            let sizes = fileSizes
            return one("datadir_size", .number(sizes.data))
                + one("logdir_size", .number(sizes.log))
        case .environment:
            return one("zookeeper.version", .string(settings.description.version))
                + settings.description.environment.map {
                    JSONValue.Field($0.key, .string($0.value))
                }
        case .getTraceMask: return one("tracemask", .number(statistics.traceMask))
        case .hash: return one("digests", .list(digests.map(\.value)))
        case .initialConfiguration:
            return one("initial_configuration", JSONValue(settings.description.initialText))
        case .isReadOnly: return one("read_only", .bool(isReadOnly))
        case .lastSnapshot:
            let zxid = newestSnapshot?.zxid ?? Zxid.none
            return one("zxid", .string(zxid.hex))
                + one("timestamp", .number(newestSnapshot?.seconds ?? -1))
        case .monitor:
            return samples.flatMap(\.keysAndValues).map { JSONValue.Field($0.key, $0.value) }
        case .observers: return observerFields
        case .systemProperties:
            return settings.description.properties.sorted { $0.key < $1.key }
                .map { JSONValue.Field($0.key, .string($0.value)) }
        case .votingView: return one("current_config", votingView)
        case .watchSummary: return watchSummaryFields
        default: return []
        }
    }

    private var configurationFields: [JSONValue.Field] {
        let description = settings.description
        var fields = [JSONValue.Field("client_port", .number(description.clientPort))]
        if description.secureClientPort >= 0 {
            fields.append(
                JSONValue.Field("secure_client_port", .number(description.secureClientPort)))
        }
        return fields + [
            JSONValue.Field("data_dir", .string(description.dataDirectory)),
            JSONValue.Field("data_log_dir", .string(description.logDirectory)),
            JSONValue.Field("tick_time", .number(settings.keys.tickTime)),
            JSONValue.Field("max_client_cnxns", .number(settings.keys.connectionsPerAddressMax)),
            JSONValue.Field("min_session_timeout", .number(settings.timeoutMin)),
            JSONValue.Field("max_session_timeout", .number(settings.timeoutMax)),
            JSONValue.Field("server_id", .number(settings.server.rawValue)),
            JSONValue.Field(
                "client_port_listen_backlog", .number(description.clientPortListenBacklog)),
        ] + quorumFields
    }

    /// The additional fields of an ensemble: the word `conf` shows them, but Apache ZooKeeper's
    /// command does not.
    ///
    /// They include the members in force, with their version last.
    private var quorumFields: [JSONValue.Field] {
        guard let quorum = settings.quorum else { return [] }
        return [
            JSONValue.Field("init_limit", .number(quorum.initLimit)),
            JSONValue.Field("sync_limit", .number(quorum.syncLimit)),
            JSONValue.Field("membership", .string(membership.text)),
        ]
    }

    private func sizeFields(_ sizes: SizeStatistics) -> JSONValue {
        .fields([
            "last_buffer_size": .number(sizes.last), "min_buffer_size": .number(sizes.min),
            "max_buffer_size": .number(sizes.max),
        ])
    }

    var serverFields: [JSONValue.Field] {
        var fields = [
            JSONValue.Field("version", .string(settings.description.version)),
            JSONValue.Field("read_only", .bool(isReadOnly)),
            JSONValue.Field("server_stats", .object(serverStatistics)),
            JSONValue.Field("client_response", sizeFields(statistics.replySize)),
        ]
        if case .leading = role {
            fields.append(
                JSONValue.Field("proposal_stats", sizeFields(statistics.proposalSize)))
        }
        return fields + [JSONValue.Field("node_count", .number(tree.nodeCount))]
    }

    private var serverStatistics: [JSONValue.Field] {
        let sizes = fileSizes, latency = statistics.latency
        return [
            JSONValue.Field("packets_sent", .number(statistics.packetsSent)),
            JSONValue.Field("packets_received", .number(statistics.packetsReceived)),
            JSONValue.Field(
                "fsync_threshold_exceed_count", .number(statistics.slowSyncs)),
            JSONValue.Field("client_response_stats", sizeFields(statistics.replySize)),
            JSONValue.Field("data_dir_size", .number(sizes.data)),
            JSONValue.Field("log_dir_size", .number(sizes.log)),
            JSONValue.Field("provider_null", .bool(false)),
            JSONValue.Field("last_processed_zxid", .number(lastZxid.rawValue)),
            JSONValue.Field("outstanding_requests", .number(outstandingRequests)),
            JSONValue.Field("server_state", .string(modeName)),
            JSONValue.Field("avg_latency", .formatted(latency.average)),
            JSONValue.Field("max_latency", .number(latency.greatest)),
            JSONValue.Field("min_latency", .number(latency.minimum)),
            JSONValue.Field("num_alive_client_connections", .number(clients.count)),
            JSONValue.Field("auth_failed_count", .number(statistics.authenticationFailures)),
            JSONValue.Field("non_mtlsremote_conn_count", .number(statistics.nonMutualRemote)),
            JSONValue.Field("non_mtlslocal_conn_count", .number(statistics.nonMutualLocal)),
            JSONValue.Field("uptime", .number(now.monotonicMilliseconds - stopwatch.startedAt)),
        ]
    }
}
