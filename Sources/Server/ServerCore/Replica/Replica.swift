import AviaryDigestMD5
import AviaryJute
package import AviaryRecords
import Configuration
import DequeModule
package import Quorum
import Storage
import Tree

/// One ZooKeeper server without sockets, threads and clocks: everything that a server decides.
///
/// It combines the quorum peer (which transactions are committed), the tree (what they change), the
/// sessions, and the connections of clients. The driver passes in bytes and the time, then takes
/// the results with `drainOutput` and `takeEffects`. A replica is confined to one event loop. The
/// simulator runs the same code.
///
/// The way of a write: connection -> preparation (leader or standalone) or forwarding (learner) ->
/// proposal -> log -> commit -> tree -> reply. The server that assigned the zxid finds the request
/// of a result by that zxid. A learner finds it by the session and the xid in the transaction.
package final class Replica {
    var settings: ReplicaSettings
    let disk: any ReplicaDisk
    var access: AccessControl
    let seed: UInt64
    var now: Moment
    private(set) var effects = Batch<ReplicaEffect>()

    let database: Database
    var watches = WatchTable()

    // The role of this server and its ensemble.
    var role = ReplicaRole.looking
    /// The members of the ensemble; empty on a standalone server.
    var membership: Membership
    /// A newer membership that was already proposed when the server started.
    var lastSeenMembership: Membership?
    var peer: QuorumPeer?

    // Writes in progress.
    var preparation: Preparation
    var writes = ProposedWrites()
    /// What the leader has not answered yet.
    var awaited = AwaitedAnswers()

    // Sessions and connections.
    var sessions: SessionBook
    /// Leader and standalone only: clients and learners that wait until the end of a session is
    /// committed.
    var endWaiters = EndWaiters()
    var leases = LeaseRenewals()
    /// Leader only: the handshakes that wait for the commit of their move.
    var takers: [Zxid: SessionTaker] = [:]
    var hold = ConnectionHold()
    var outlived = OutlivedLeaders()
    var clients: ClientTable
    var output: PendingOutput
    var turns: Turns
    var delayed = DelayedConnections()
    var chores = Chores()
    var load: RequestLoad
    var handshakes: HandshakeThrottle
    var silent: SilentConnections
    var repeatedLines = RepeatedLines()
    var leaderless = LeaderlessService()

    var snapshots: SnapshotProgress
    /// The snapshots that are on their way to learners.
    var transfers: [SnapshotTransfer] = []
    /// The unsent bytes of the links that take no more now.
    var backlogs: [LinkID: Int] = [:]
    var growth = TreeGrowth()
    var measuredRoom = MeasuredRoom()
    var reaper: Reaper
    var nonces: NonceGenerator
    var statistics = ServerStatistics()
    /// Chooses the requests whose time `tracer` explains.
    let choice: RequestChoice
    var tracer: RequestTracer
    var slowRequests = SlowRequestLog()
    var warnings = EarlyWarnings()
    var secret = ReplicaSecret()
    var treePoll = TreePoll()
    var former = FormerHistories()
    var emptyVotersLog = EmptyVotersLog()
    var outageLog = OutageLog()
    var rollRefusals = RollRefusals()
    /// The disks of this server, by the settings that name them.
    var disks: [String: DiskForecast] = [:]
    /// The spans that the driver has exported, and those that it has dropped.
    var spans: (sent: Int64, dropped: Int64) = (0, 0)
    /// The counters and measurements for monitoring.
    ///
    /// The driver adds its own.
    package let metrics = Metrics()
    /// Who uses the server.
    let accounting: Accounting
    var stopwatch: RoleStopwatch
    var recentClients: RecentClients
    /// What has happened since the start, for the console.
    var events = ServerEvents()
    /// The port of the AdminServer; nil while it is not open.
    ///
    /// The driver sets it.
    package var adminPort: UInt16?

    /// Creates a server that has read no data yet: `start` reads it.
    ///
    /// `seed`: the source of all randomness, such as hashes, snapshot times and election delays.
    package init(
        settings: ReplicaSettings, disk: any ReplicaDisk, seed: UInt64, now: Moment
    ) {
        self.settings = settings
        self.membership = settings.membership
        self.lastSeenMembership = settings.lastSeenMembership
        self.seed = seed
        self.disk = disk
        self.now = now
        self.stopwatch = RoleStopwatch(now: now.monotonicMilliseconds)
        self.recentClients = RecentClients(now: now.wallMilliseconds)
        self.accounting = Accounting(
            settings.tickCount, seed: seed, now: now.monotonicMilliseconds)
        let access = AccessControl(settings.access)
        self.access = access
        self.choice = RequestChoice(settings.tracing)
        self.tracer = RequestTracer(settings.tracing)
        self.load = RequestLoad(
            settings.keys.limits, countMax: Replica.outstandingMax(settings, settings.membership))
        self.clients = ClientTable(
            places: ConnectionPlaces(
                perAddressMax: settings.keys.connectionsPerAddressMax,
                max: settings.keys.connectionsMax))
        self.handshakes = HandshakeThrottle(settings.keys.limits, now: now.monotonicMilliseconds)
        self.silent = SilentConnections(interval: settings.keys.limits.sessionlessTimeout)
        self.output = PendingOutput(notifiedPerTurn: settings.shares.notifiedPerTurn)
        self.turns = Turns(settings.shares)
        self.nonces = NonceGenerator(seed: seed)
        self.database = Database(
            seed: seed, hasDigests: settings.keys.digestEnabled, largeSize: settings.largeZnodeSize)
        // The value must be complete before it is stored: the optimizer of Swift 6.3 fails if the
        // stored property is changed here.
        var preparation = Preparation(
            access: access, extendedTypesEnabled: settings.keys.extendedTypesEnabled,
            reconfigEnabled: settings.keys.reconfigEnabled)
        preparation.enforcesQuotas = settings.keys.enforcesQuotas
        preparation.noRoom = settings.keys.sendsNewerErrorCodes ? .quotaExceeded : .noRoom
        preparation.severalAddressesEnabled = settings.quorum?.greetsWithAllAddresses ?? false
        preparation.bodySizeMax = settings.bodySizeMax
        self.preparation = preparation
        self.sessions = SessionBook(
            tickMilliseconds: Int64(settings.keys.tickTime),
            ids: SessionIDGenerator(
                server: settings.quorum == nil ? ServerID(1) : settings.server,
                milliseconds: now.wallMilliseconds))
        self.snapshots = SnapshotProgress(settings: settings, seed: seed)
        self.reaper = Reaper(
            Reaper.Settings(
                interval: max(1, settings.keys.reapingInterval),
                perMinuteMax: max(1, settings.keys.reapedPerMinuteMax),
                neverUsedInterval: settings.keys.containerNeverUsedInterval))
    }

    // MARK: What the driver takes

    /// Passes the pending output of every connection to `body`, and clears it.
    ///
    /// A long backlog of shared notifications takes several turns. A close drops the rest of it.
    package func drainOutput(_ body: (ConnectionID, RawSpan) -> Void) {
        if !accounting.words.isEmpty { accountForWords() }
        for connection in output.connections {
            connection.isDirty = false
            guard connection.owedBytes > 0, leaseAllowsOutput(connection) else { continue }
            if connection.sharedOutput.byteCount > 0 {
                let piece = connection.sharedOutput.take(settings.shares.sharedBytesPerTurn)
                pass(piece.bytes, of: connection, to: body)
                guard connection.sharedOutput.byteCount == 0 else {
                    if connection.isOpen {
                        output.postpone(connection)
                    } else {
                        discardOutput(connection)
                    }
                    continue
                }
            }
            guard !connection.output.isEmpty else { continue }
            pass(connection.output.bytes, of: connection, to: body)
            // A large answer must not occupy its memory for the rest of the connection's life.
            connection.output.removeAll(keepingAtMost: Connection.outputKept)
        }
        output.taken()
    }

    @inline(__always)
    private func pass(
        _ frames: RawSpan, of connection: Connection, to body: (ConnectionID, RawSpan) -> Void
    ) {
        if connection.session != .none { metrics.add(.responseBytes, frames.byteCount) }
        if let framing = connection.framing, framing.hasWideXids {
            let widened = framing.widened(frames)
            body(connection.id, widened.bytes)
        } else {
            body(connection.id, frames)
        }
    }

    /// Returns the effects since the last call, in the order in which the driver must perform them.
    package func takeEffects() -> [ReplicaEffect] { effects.take() }

    /// Whether the driver has effects or output to take.
    package var hasEffects: Bool { !effects.isEmpty || !output.isEmpty }

    func emit(_ effect: ReplicaEffect) { effects.append(effect) }

    func log(_ level: LogLevel, _ message: String) { effects.append(.log(level, message)) }

    /// Ends the process, because no further step would be safe.
    func fail(_ code: Int32, _ reason: String) {
        role = .failed
        emit(.fatal(code: code, reason: reason))
    }

    func failed(_ error: StorageError) {
        fail(StorageError.exitCode, String(describing: error))
    }

    /// The state that is visible from outside, as in `srvr` and `mntr`.
    package var shown: (role: ReplicaRole, lastZxid: Zxid, status: QuorumStatus?) {
        (role, lastZxid, peer?.status)
    }

    /// The servers that are connected to this one as their leader.
    package var learnerIDs: [ServerID] { peer?.learnerIDs ?? [] }

    var tree: DataTree { database.tree }

    /// The last transaction applied.
    var lastZxid: Zxid { tree.lastProcessed }

    /// Whether this server has no quorum and serves only read-only clients.
    var isReadOnly: Bool { leaderless.isReadOnly }

    /// What this server tells monitors and administrators.
    var report: ServerReport { ServerReport(self) }

    /// Whether clients are served.
    package var isServing: Bool {
        switch role {
        case .standalone: true
        case .leading: settings.keys.leaderServes
        case .following, .observing: !treePoll.isInDoubt
        case .looking: isReadOnly
        case .failed: false
        }
    }

    /// Whether there is a database to report on.
    ///
    /// This is also true for a leader that serves no clients.
    var hasService: Bool {
        if case .leading = role { return true }
        return isServing
    }

    /// Whether this server assigns zxids and expires sessions: a leader or a standalone server.
    var isPrimary: Bool {
        switch role {
        case .standalone, .leading: true
        case .looking, .following, .observing, .failed: false
        }
    }
}

/// The current role of a replica.
package enum ReplicaRole: Equatable, Sendable {
    /// The server is not part of an ensemble.
    case standalone
    /// The server has no leader.
    case looking
    case leading(Epoch)
    case following(ServerID)
    case observing(ServerID)
    /// The disk or an internal check has failed: the server serves no clients.
    case failed
}

extension Zxid {
    /// A zxid that is later than every transaction.
    static let endless = Zxid(.max)
}
