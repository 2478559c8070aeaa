package import AviaryRecords
import Configuration
import Quorum
import Tree

/// The state and the figures of one server for the console; nil for what it does not report.
package struct ServerGlance: Equatable, Sendable {
    /// What a server does, in the words of the console.
    package enum State: String, Sendable {
        case leader, follower, observer, standalone
        /// The server has no quorum, and serves only read-only clients.
        case readOnly = "read-only"
        /// The server runs, and serves no clients.
        case noQuorum = "no-quorum"
        /// The server does not answer.
        case unreachable
    }

    package var id: ServerID
    package var state: State?
    package var leader: ServerID?
    package var version: String?
    package var zone: String?
    package var zxid: Zxid?
    package var connections: Int64?
    package var outstanding: Int64?
    /// The requests and the replies since the start of the server.
    package var received: Int64?
    package var sent: Int64?
    /// The duration of requests, in milliseconds.
    package var latencyAverage: Double?
    package var latencyMax: Int64?
    /// The sum of the durations of all requests, and their number.
    package var latencySum: Int64?
    package var latencyCount: Int64?
    package var znodes: Int64?
    package var watches: Int64?
    package var dataSize: Int64?
    /// The time since the start of the server, in milliseconds.
    package var uptime: Int64?
    /// The average duration of the last syncs of the log, in milliseconds.
    package var syncAverage: Double?
    /// The port of the AdminServer.
    package var adminPort: UInt16?
    /// The number of early warnings of each kind, without those of which there are none.
    package var earlyWarnings: [String: Int64] = [:]
    package var overview: [OverviewFigure: Double] = [:]
    package var events: [ServerEvent] = []

    /// Creates a server about which nothing is known.
    package init(id: ServerID) { self.id = id }
}

extension Replica {
    /// Returns the present state of this server.
    package func glance(_ now: Moment) -> ServerGlance {
        self.now = now
        let report = report
        var glance = ServerGlance(id: settings.server)
        glance.state = report.consoleState
        switch role {
        case .leading: glance.leader = settings.server
        case .following(let leader), .observing(let leader): glance.leader = leader
        case .standalone, .looking, .failed: break
        }
        glance.version = settings.description.version
        glance.zxid = lastZxid
        glance.zone = settings.keys.zone
        glance.connections = Int64(clients.count)
        glance.outstanding = Int64(load.count)
        glance.received = statistics.packetsReceived
        glance.sent = statistics.packetsSent
        glance.latencyAverage = Double(statistics.latency.average)
        glance.latencyMax = statistics.latency.greatest
        glance.latencySum = statistics.latency.total
        glance.latencyCount = statistics.latency.count
        glance.znodes = Int64(tree.nodeCount)
        glance.watches = Int64(watches.count)
        glance.dataSize = Int64(tree.approximateDataSize)
        glance.uptime = now.monotonicMilliseconds - stopwatch.startedAt
        glance.syncAverage = (statistics.syncTime.value * 100).rounded() / 100
        glance.adminPort = adminPort
        for (kind, count) in report.earlyWarnings where count > 0 {
            glance.earlyWarnings[kind] = count
        }
        glance.events = events.all
        return glance
    }

    /// The id of this server; 0 on a standalone server.
    package var serverID: ServerID { settings.server }

    /// The members in force; none on a standalone server.
    package var currentMembership: Membership { membership }
}

extension ServerReport {
    fileprivate var consoleState: ServerGlance.State {
        switch role {
        case .standalone: .standalone
        case .leading: .leader
        case .following: .follower
        case .observing: .observer
        case .looking: isReadOnly ? .readOnly : .noQuorum
        case .failed: .noQuorum
        }
    }
}
