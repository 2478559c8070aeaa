package import AviaryRecords
import Tree

// Sessions for the console, with what belongs to them.

/// What this server knows about one session.
package struct SessionView: Equatable, Sendable {
    /// The most paths in each list.
    package static let pathsMax = 100

    package let id: SessionID
    package var ephemeralCount = 0
    /// The newest ephemerals that the caller can know, sorted.
    package var ephemerals: [Path] = []
    /// The client's connection to this server; nil if it has none.
    package var connection: ConnectionView?
}

/// The connection of a client to this server.
package struct ConnectionView: Equatable, Sendable {
    /// The address and port of the client; nil if they are only for administrators.
    package var address: String?
    /// The client's application or login; only administrators see it.
    package var name: String?
    /// The time since the client was last heard, in milliseconds.
    package var idle: Int64
    /// The number of requests.
    package var received: Int64
    /// The average duration of its requests, in milliseconds.
    package var latencyAverage: Double
    package var watchCount: Int
    /// Some of the watched paths that the caller can know, sorted.
    package var watches: [Path]

    /// Creates a connection that another server has reported.
    package init(
        address: String?, name: String? = nil, idle: Int64, received: Int64, latencyAverage: Double,
        watchCount: Int,
        watches: [Path]
    ) {
        (self.address, self.name) = (address, name)
        self.idle = idle
        self.received = received
        self.latencyAverage = latencyAverage
        self.watchCount = watchCount
        self.watches = watches
    }
}

extension Replica {
    /// The paths after which a turn takes no further session.
    private static var sessionSliceSize: Int { 500 }

    /// The names by which a caller sees sessions.
    package func sessionNames(isAdministrator: Bool) -> SessionNames {
        SessionNames(secret: isAdministrator ? nil : seed)
    }

    /// The timeouts of all sessions that this server knows, in milliseconds.
    package var sessionTimeouts: [SessionID: Int32] {
        let local = sessions.local.sessions
        guard !local.isEmpty else { return sessions.timeouts }
        return sessions.timeouts.merging(local.mapValues(\.timeout)) { known, _ in known }
    }

    /// Returns the first of these sessions, as many as one turn allows, but at least one.
    ///
    /// With `needsPaths` false, only their connections are of interest.
    package func sessions(
        _ ids: ArraySlice<SessionID>, credentials: [Identity], needsPaths: Bool = true,
        _ now: Moment
    ) -> [SessionView] {
        var visibility = Visibility(of: self, for: credentials)
        var views: [SessionView] = []
        var cost = 0
        for id in ids {
            if cost >= Replica.sessionSliceSize { break }
            var view = SessionView(id: id)
            if needsPaths {
                let (znodes, count) = tree.newestEphemerals(
                    of: id, countMax: SessionView.pathsMax)
                view.ephemeralCount = count
                view.ephemerals = znodes.map { tree.path(of: $0) }
                    .filter { visibility.path($0) == $0 }.sorted()
                cost += znodes.count
            }
            if let connection = clients[id], connection.state == .established {
                view.connection = self.view(of: connection, needsPaths, &visibility, now)
                cost += view.connection?.watches.count ?? 0
            }
            cost += 1
            views.append(view)
        }
        return views
    }

    private func view(
        of connection: Connection, _ needsPaths: Bool, _ visibility: inout Visibility,
        _ now: Moment
    ) -> ConnectionView {
        let address = AddressCredential.text(of: connection.address)
        let host = address.utf8.contains(UInt8(ascii: ":")) ? "[\(address)]" : address
        let figures = connection.statistics
        var watched = (count: 0, paths: [Path]())
        if needsPaths {
            watched = watches.watches(of: watcher(connection), pathsMax: SessionView.pathsMax)
        }
        return ConnectionView(
            address: "\(host):\(connection.port)",
            name: name(of: connection),
            idle: max(0, now.monotonicMilliseconds - connection.heardAt),
            received: figures.received, latencyAverage: Double(figures.latency.average) ?? 0,
            watchCount: watched.count, watches: watched.paths.filter { visibility.path($0) == $0 })
    }
}
