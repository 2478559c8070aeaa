import AviaryJute
import AviaryRecords
import Formats
import Tree

// The AdminServer's answers about clients: connections, sessions and watches.

extension ServerReport {
    /// Returns the answer to a command that shows sessions, with the paths that `shows` accepts.
    func clientFields(_ command: AdminCommand, _ names: SessionNames, _ shows: (Path) -> Bool)
        -> [JSONValue.Field]
    {
        switch command {
        case .connections: connectionFields(names)
        case .dump: dumpFields(names, shows)
        case .watches:
            [JSONValue.Field("session_id_to_watched_paths", watchesByConnection(names, shows))]
        case .watchesByPath: [JSONValue.Field("path_to_session_ids", watchesByPath(names, shows))]
        default: []
        }
    }

    /// Returns the connections.
    ///
    /// Without `names` the answer has nothing about their sessions.
    func connectionFields(_ names: SessionNames?) -> [JSONValue.Field] {
        let sorted = clients.sorted
        func list(_ isSecure: Bool) -> JSONValue {
            .list(
                sorted.filter { $0.isSecure == isSecure }
                    .map { .object(fields(of: $0, names)) })
        }
        return [
            JSONValue.Field("connections", list(false)),
            JSONValue.Field("secure_connections", list(true)),
        ]
    }

    private func fields(
        of connection: Connection, _ names: SessionNames?
    ) -> [JSONValue.Field] {
        let counts = connection.statistics
        let address = AddressCredential.text(of: connection.address)
        let fields = [
            JSONValue.Field("remote_socket_address", .string("\(address):\(connection.port)")),
            JSONValue.Field("interest_ops", .number(connection.isPaused ? 0 : 1)),
            JSONValue.Field("outstanding_requests", .number(connection.outstanding.count)),
            JSONValue.Field("packets_received", .number(counts.received)),
            JSONValue.Field("packets_sent", .number(counts.sent)),
        ]
        guard let names, connection.session != .none else { return fields }
        let latency = counts.latency
        return fields + [
            JSONValue.Field("session_id", .number(names.number(connection.session))),
            JSONValue.Field("last_operation", .string(counts.lastOperation?.shortName ?? "NA")),
            JSONValue.Field("established", .number(counts.establishedAt)),
            JSONValue.Field("session_timeout", .number(connection.timeout)),
            JSONValue.Field("last_cxid", .number(counts.lastXid?.rawValue ?? -1)),
            JSONValue.Field("last_zxid", .number(counts.lastZxid.rawValue)),
            JSONValue.Field("last_response_time", .number(counts.lastResponseAt)),
            JSONValue.Field("last_latency", .number(counts.lastLatency)),
            JSONValue.Field("min_latency", .number(latency.minimum)),
            JSONValue.Field(
                "avg_latency", .number(latency.count == 0 ? 0 : latency.total / latency.count)),
            JSONValue.Field("max_latency", .number(latency.greatest)),
        ]
    }

    private func dumpFields(_ names: SessionNames, _ shows: (Path) -> Bool) -> [JSONValue.Field] {
        let sets = isPrimary ? sessions.tracker.expirySets : []
        return [
            JSONValue.Field(
                "expiry_time_to_session_ids",
                .object(
                    sets.map { set in
                        JSONValue.Field(
                            "\(set.deadline)",
                            .list(set.sessions.map { .number(names.number($0)) }))
                    })),
            JSONValue.Field(
                "session_id_to_ephemeral_paths",
                .object(
                    tree.ephemeralOwners.map { owner in
                        JSONValue.Field(
                            "\(names.number(owner))",
                            .list(
                                tree.ephemerals(of: owner).filter(shows).map {
                                    .string($0.description)
                                }))
                    })),
        ]
    }

    var watchSummaryFields: [JSONValue.Field] {
        let summary = watches.summary
        return [
            JSONValue.Field("num_connections", .number(summary.watchers)),
            JSONValue.Field("num_paths", .number(summary.paths)),
            JSONValue.Field("num_total_watches", .number(summary.watches)),
        ]
    }

    private func session(_ watcher: WatcherID, _ names: SessionNames) -> Int64 {
        names.number(clients[ConnectionID(watcher.rawValue)]?.session ?? .none)
    }

    private func watchesByConnection(_ names: SessionNames, _ shows: (Path) -> Bool) -> JSONValue {
        .object(
            watches.pathsByWatcher.map { watcher, paths in
                JSONValue.Field(
                    "\(session(watcher, names))",
                    .list(paths.filter(shows).map { .string($0.description) }))
            })
    }

    private func watchesByPath(_ names: SessionNames, _ shows: (Path) -> Bool) -> JSONValue {
        .object(
            watches.watchersByPath.filter { shows($0.0) }.map { path, watchers in
                JSONValue.Field(
                    path.description, .list(watchers.map { .number(session($0, names)) }))
            })
    }
}
