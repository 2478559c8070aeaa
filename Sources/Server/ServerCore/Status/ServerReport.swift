import AviaryRecords
import Quorum
import Tree

/// What a server tells monitors and administrators about itself.
///
/// Its extensions see the server through these properties and have no way to replace them.
struct ServerReport {
    private let server: Replica

    init(_ server: Replica) { self.server = server }

    var now: Moment { server.now }
    var settings: ReplicaSettings { server.settings }
    var role: ReplicaRole { server.role }
    var applicationSamples: [MetricSample] { server.applicationSamples }
    var memorySamples: [MetricSample] { server.memorySamples }
    var isPrimary: Bool { server.isPrimary }
    var isReadOnly: Bool { server.isReadOnly }
    var membership: Membership { server.membership }
    var lastZxid: Zxid { server.lastZxid }
    /// The state of the quorum peer; nil on a standalone server.
    var quorum: QuorumStatus? { server.peer?.status }
    var learnerIDs: [ServerID] { server.learnerIDs }
    var observers: [LearnerFigures] { server.peer?.observerFigures ?? [] }

    var tree: DataTree { server.tree }
    var digests: [DigestLogEntry] { server.comparableDigests }
    var newestSnapshot: (zxid: Zxid, seconds: Int64)? { server.database.newestSnapshot }
    /// The bytes of the snapshots and of the log on disk.
    var fileSizes: (data: Int64, log: Int64) { server.disk.sizes() }

    var watches: WatchTable { server.watches }
    var clients: ClientTable { server.clients }
    var sessions: SessionBook { server.sessions }
    var adminPort: UInt16? { server.adminPort }
    var outstandingRequests: Int { server.load.count }

    var statistics: ServerStatistics { server.statistics }
    var metrics: Metrics { server.metrics }
    var stopwatch: RoleStopwatch { server.stopwatch }
    var slowRequests: SlowRequestLog { server.slowRequests }
    var warnings: EarlyWarnings { server.warnings }
    var standingWarnings: [(kind: String, all: [StandingWarning])] { server.standingWarnings }
    /// The texts that the doctor reads: warnings and digests.
    var doctorSamples: [MetricSample] {
        server.warningSamples + server.digestSamples + server.policySamples + server.secretSamples
    }
    var disks: [String: DiskForecast] { server.disks }
    var spans: (sent: Int64, dropped: Int64) { server.spans }

    /// Returns when the connection will be closed if no more bytes arrive.
    func silenceDeadline(of connection: Connection) -> Int64 {
        server.silenceDeadline(of: connection)
    }
}
