/// The meaning and the unit of each metric, for the HELP lines of Prometheus and for the manual.
enum MetricHelp {
    /// Returns the meaning with the unit in brackets; just the name if only the manual explains it.
    static func text(of name: String) -> String {
        if let meaning = meanings[name] { return meaning }
        let operation = "op_count_"
        if name.hasPrefix(operation) {
            return "Answered requests of the type \(name.dropFirst(operation.count)) (requests)"
        }
        return namesOfApache.contains(name) ? "Always 0" : name
    }

    /// Dashboards ask for these names, so the server also has those that it does not measure.
    private static let namesOfApache = Set(
        MetricName.counters + MetricName.summaries + [
            "connection_drop_probability", "non_mtls_local_conn_count",
            "non_mtls_remote_conn_count",
        ])

    private static let meanings: [String: String] = [
        // Clients
        "application_connections":
            "Connections with a session, without those of the launcher (connections)",
        "num_alive_connections": "Open client connections (connections)",
        "connection_request_count": "Requests to begin or resume a session (requests)",
        "connection_drop_count":
            "Connections that the client or the network has closed (connections)",
        "connection_rejected": "Connections that a limit has refused (connections)",
        "connection_revalidate_count":
            "Sessions that this server has asked the leader to confirm (sessions)",
        "revalidate_count":
            "Sessions that other servers have asked this leader to confirm (sessions)",
        "sessionless_connections_expired":
            "Connections that did not begin a session in time (connections)",
        "stale_sessions_expired": "Sessions that this server has expired (sessions)",
        "global_sessions": "Sessions of the whole ensemble (sessions)",
        "local_sessions": "Sessions that only this server knows (sessions)",
        "auth_failed_count": "Failed auth requests and logins (attempts)",
        "outstanding_tls_handshake": "TLS handshakes under way (handshakes)",
        "unsuccessful_handshake": "Failed TLS handshakes (handshakes)",
        "tls_handshake_exceeded":
            "Connections that the limit of TLS handshakes has refused (connections)",
        "cnxn_closed_without_zk_server_running":
            "TLS connections that were dropped before their handshake, because the server did not serve (connections)",
        "insecure_admin_count": "Plain requests at an admin port that also offers TLS (requests)",

        // Requests
        "avg_latency": "The average time of a request, since the start or srst (ms)",
        "min_latency": "The shortest time of a request, since the start or srst (ms)",
        "max_latency": "The longest time of a request, since the start or srst (ms)",
        "readlatency": "The time from the arrival of a read to its answer (ms)",
        "updatelatency": "The time from the arrival of a write to its answer (ms)",
        "outstanding_requests": "Requests that wait for their answer (requests)",
        "packets_received": "Packets from clients (packets)",
        "packets_sent": "Packets to clients (packets)",
        "bytes_received_count": "The size of all requests (bytes)",
        "response_bytes": "The size of all answers (bytes)",
        "last_client_response_size": "The size of the last answer (bytes)",
        "min_client_response_size": "The size of the smallest answer (bytes)",
        "max_client_response_size": "The size of the largest answer (bytes)",
        "op_count_total": "Answered requests of all types, without refused writes (requests)",
        "large_requests_rejected":
            "Large requests that did not fit in largeRequestMaxBytes (requests)",
        "request_throttle_wait_count":
            "How often globalOutstandingLimit has paused a connection (pauses)",
        "throttled_ops": "Requests that were refused because they had waited too long (requests)",
        "slow_request_count": "Requests that took aviary.slowRequestMs or longer (requests)",
        "slow_request_time": "The time of slow requests, by the part that took it (ms)",
        "span_sent_count": "Spans that the OpenTelemetry collector has received (spans)",
        "span_dropped_count": "Spans that did not reach the collector (spans)",

        // Tree
        "znode_count": "All znodes (znodes)",
        "ephemerals_count": "Ephemeral znodes (znodes)",
        "approximate_data_size": "The size of all paths and data (bytes)",
        "ttl_node_created_count": "Created znodes with a TTL (znodes)",
        "ttl_node_deleted_count": "Deleted znodes with a TTL (znodes)",
        "digest_mismatches_count":
            "How often the digest of the tree was not the expected one (mismatches)",
        "watch_count": "The watches of this server's clients (watches)",
        "watch_bytes": "The size of all notifications (bytes)",
        "node_created_watch_count": "Watches that one create has triggered (watches)",
        "node_deleted_watch_count": "Watches that one delete has triggered (watches)",
        "node_changed_watch_count": "Watches that one change of data has triggered (watches)",
        "node_children_watch_count": "Watches that one change of children has triggered (watches)",

        // Replication
        "prep_processor_request_queued":
            "Transactions that this server has made of requests (transactions)",
        "outstanding_changes_queued": "The same as prep_processor_request_queued (transactions)",
        "outstanding_changes_removed":
            "Transactions that this server has applied as the leader, or alone (transactions)",
        "proposal_count": "Proposals of this server as the leader (transactions)",
        "commit_count": "Commits of this server as the leader (transactions)",
        "request_commit_queued": "Commits that this server has applied, in any role (transactions)",
        "learner_proposal_received_count": "Proposals from the leader (transactions)",
        "learner_commit_received_count": "Commits from the leader (transactions)",
        "outstanding_proposals": "Proposals that wait for a quorum (transactions)",
        "pending_syncs": "Sync requests that wait at the leader (requests)",
        "last_proposal_size": "The size of the last proposal (bytes)",
        "min_proposal_size": "The size of the smallest proposal (bytes)",
        "max_proposal_size": "The size of the largest proposal (bytes)",
        "propagation_latency":
            "The time from a proposal, by the leader's clock, until this server applies it (ms)",
        "commit_propagation_latency":
            "The same as propagation_latency, on a follower or observer (ms)",
        "quorum_ack_latency": "The time from a proposal to its commit, on the leader (ms)",
        "proposal_latency": "The same as quorum_ack_latency (ms)",

        // Roles
        "quorum_size": "The voters of the ensemble, not the size of a majority (servers)",
        "learners": "Followers and observers, with those that still synchronize (servers)",
        "synced_followers": "Followers that have synchronized (servers)",
        "followers": "The same as synced_followers, for older tools (servers)",
        "synced_non_voting_followers":
            "Followers that have synchronized and have no vote (servers)",
        "synced_observers": "Observers that have synchronized (servers)",
        "snap_count": "Snapshots that this server has sent to a follower or observer (snapshots)",
        "looking_count": "How often this server has looked for a leader (elections)",
        "election_time": "The time to find a leader (ms)",
        "follower_sync_time": "The time to synchronize as a follower (ms)",
        "observer_sync_time": "The time to synchronize as an observer (ms)",
        "unavailable_time": "The time from the start of an election until this server serves (ms)",
        "leader_unavailable_time":
            "The same as unavailable_time, for the elections that this server has won (ms)",
        "leader_uptime": "The time since this server began to lead (ms)",
        "leader_change_connections_kept": "Connections that have outlived a leader (connections)",
        "leader_change_connections_dropped":
            "Connections that a change of leader has closed (connections)",
        "roll_steers_clients":
            "Whether a roll can send clients to servers that have restarted (0 or 1)",

        // Disk
        "fsynctime": "The time of one fsync of the log (ms)",
        "sync_process_time": "The same as fsynctime (ms)",
        "sync_processor_queue_flush_time_ms": "The same as fsynctime (ms)",
        "sync_processor_batch_size": "Transactions that share one fsync (transactions)",
        "sync_processor_request_queued":
            "Transactions that were appended to the log (transactions)",
        "snapshottime": "The time to write a snapshot (ms)",
        "snapshot_error_count": "Snapshots that could not be written (snapshots)",
        "snapshot_rate_limited_count": "HTTP requests for a snapshot that came too soon (requests)",
        "restore_time": "The time of a restore over HTTP (ms)",
        "restore_error_count": "Failed restores over HTTP (requests)",
        "restore_rate_limited_count": "HTTP requests for a restore that came too soon (requests)",
        "dbinittime": "The time to load the snapshot and the log (ms)",
        "startup_txns_loaded": "Transactions that were replayed after the snapshot (transactions)",

        // Process
        "uptime": "The time since the server started (ms)",
        "early_warnings": "The warnings that hold now, by kind (warnings)",
        "open_file_descriptor_count": "Open files and sockets (files)",
        "max_file_descriptor_count": "The limit of open files and sockets (files)",
        "process_open_fds": "The same as open_file_descriptor_count (files)",
        "process_max_fds": "The same as max_file_descriptor_count (files)",
        "process_cpu_seconds_total": "Processor time, with that in the kernel (s)",
        "process_start_time_seconds": "The start of the process (s since 1970)",
        "process_resident_memory_bytes": "Resident memory (bytes)",
        "process_virtual_memory_bytes": "Virtual memory (bytes)",
        "jvm_memory_bytes_used": "Resident memory, under the name that alerts for Java use (bytes)",
        "jvm_memory_bytes_max":
            "The memory limit of the container or unit, or else the machine's memory (bytes)",
        "jvm_threads_current": "The threads of the process (threads)",
    ]
}
