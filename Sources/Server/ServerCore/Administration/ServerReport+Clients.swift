import AviaryJute
import AviaryRecords
import Tree

// The AdminServer's answers about clients: connections, sessions and watches.

extension ServerReport {
    /// Returns the answer to a command that shows sessions.
    func clientFields(_ command: AdminCommand, _ names: SessionNames) -> [AdminValue.Field] {
        switch command {
        case .connections: connectionFields(names)
        case .dump: dumpFields(names)
        case .watches:
            [AdminValue.Field("session_id_to_watched_paths", watchesByConnection(names))]
        case .watchesByPath: [AdminValue.Field("path_to_session_ids", watchesByPath(names))]
        default: []
        }
    }

    /// Returns the connections.
    ///
    /// Without `names` the answer has nothing about their sessions.
    func connectionFields(_ names: SessionNames?) -> [AdminValue.Field] {
        let sorted = clients.sorted
        func list(_ isSecure: Bool) -> AdminValue {
            .list(
                sorted.filter { $0.isSecure == isSecure }
                    .map { .object(fields(of: $0, names)) })
        }
        return [
            AdminValue.Field("connections", list(false)),
            AdminValue.Field("secure_connections", list(true)),
        ]
    }

    private func fields(
        of connection: Connection, _ names: SessionNames?
    ) -> [AdminValue.Field] {
        let counts = connection.statistics
        let address = AddressCredential.text(of: connection.address)
        let fields = [
            AdminValue.Field("remote_socket_address", .text("\(address):\(connection.port)")),
            AdminValue.Field("interest_ops", .integer(connection.isPaused ? 0 : 1)),
            AdminValue.Field("outstanding_requests", .number(connection.outstanding.count)),
            AdminValue.Field("packets_received", .integer(counts.received)),
            AdminValue.Field("packets_sent", .integer(counts.sent)),
        ]
        guard let names, connection.session != .none else { return fields }
        let latency = counts.latency
        return fields + [
            AdminValue.Field("session_id", .integer(names.number(connection.session))),
            AdminValue.Field("last_operation", .text(counts.lastOperation?.shortName ?? "NA")),
            AdminValue.Field("established", .integer(counts.establishedAt)),
            AdminValue.Field("session_timeout", .number(connection.timeout)),
            AdminValue.Field("last_cxid", .number(counts.lastXid?.rawValue ?? -1)),
            AdminValue.Field("last_zxid", .integer(counts.lastZxid.rawValue)),
            AdminValue.Field("last_response_time", .integer(counts.lastResponseAt)),
            AdminValue.Field("last_latency", .integer(counts.lastLatency)),
            AdminValue.Field("min_latency", .integer(latency.minimum)),
            AdminValue.Field(
                "avg_latency", .integer(latency.count == 0 ? 0 : latency.total / latency.count)),
            AdminValue.Field("max_latency", .integer(latency.greatest)),
        ]
    }

    private func dumpFields(_ names: SessionNames) -> [AdminValue.Field] {
        let sets = isPrimary ? sessions.tracker.expirySets : []
        return [
            AdminValue.Field(
                "expiry_time_to_session_ids",
                .object(
                    sets.map { set in
                        AdminValue.Field(
                            "\(set.deadline)",
                            .list(set.sessions.map { .integer(names.number($0)) }))
                    })),
            AdminValue.Field(
                "session_id_to_ephemeral_paths",
                .object(
                    tree.ephemeralOwners.map { owner in
                        AdminValue.Field(
                            "\(names.number(owner))",
                            .list(tree.ephemerals(of: owner).map { .text($0.description) }))
                    })),
        ]
    }

    var watchSummaryFields: [AdminValue.Field] {
        let summary = watches.summary
        return [
            AdminValue.Field("num_connections", .number(summary.watchers)),
            AdminValue.Field("num_paths", .number(summary.paths)),
            AdminValue.Field("num_total_watches", .number(summary.watches)),
        ]
    }

    private func session(_ watcher: WatcherID, _ names: SessionNames) -> Int64 {
        names.number(clients[ConnectionID(watcher.rawValue)]?.session ?? .none)
    }

    private func watchesByConnection(_ names: SessionNames) -> AdminValue {
        .object(
            watches.pathsByWatcher.map { watcher, paths in
                AdminValue.Field(
                    "\(session(watcher, names))", .list(paths.map { .text($0.description) }))
            })
    }

    private func watchesByPath(_ names: SessionNames) -> AdminValue {
        .object(
            watches.watchersByPath.map { path, watchers in
                AdminValue.Field(
                    path.description, .list(watchers.map { .integer(session($0, names)) }))
            })
    }
}
