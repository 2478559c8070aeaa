package import AviaryRecords

/// The settings of a zoo.cfg, checked and with their types.
///
/// Times are in milliseconds unless the name says otherwise.
package struct ServerConfiguration: Equatable, Sendable {
    /// The directory for snapshots and `myid` (`dataDir`).
    package var dataDirectory = ""
    /// The directory for the transaction log (`dataLogDir`).
    ///
    /// The default is the data directory.
    package var logDirectory = ""
    /// The port for clients without TLS (`clientPort`); nil if neither this file nor the server's
    /// own member line sets one.
    package var clientPort: UInt16?
    /// The address for clients without TLS (`clientPortAddress`); nil is all addresses.
    package var clientPortAddress: String?
    /// The backlog of the client port (`clientPortListenBacklog`); -1 is the default.
    package var listenBacklog: Int32 = -1
    /// The length of a tick (`tickTime`), the unit of several other times.
    package var tickTime: Int32 = 3000
    /// The ticks that a learner may take to connect to the leader and to get its data
    /// (`initLimit`).
    package var initLimit: Int32 = 10
    /// The ticks of silence after which a learner and its leader close their connection
    /// (`syncLimit`).
    package var syncLimit: Int32 = 5
    /// The shortest session timeout (`minSessionTimeout`); -1 is two ticks.
    package var sessionTimeoutMin: Int32 = -1
    /// The longest session timeout (`maxSessionTimeout`); -1 is 20 ticks.
    package var sessionTimeoutMax: Int32 = -1
    /// The most client connections from one address (`maxClientCnxns`); 0 is no limit.
    package var connectionsPerAddressMax = 60
    /// The most client connections in total (`maxCnxns`); 0 is no limit.
    package var connectionsMax = 0
    /// The most unanswered requests in the whole ensemble (`globalOutstandingLimit`).
    package var outstandingRequestsMax = 1000
    /// The most bytes of a request (`jute.maxbuffer`).
    package var requestSizeMax = 0xfffff
    /// The bytes by which a transaction may be larger than a request (`jute.maxbuffer.extrasize`);
    /// nil is `requestSizeMax`.
    package var requestSizeExtra: Int?
    /// Whether a single participant runs standalone, without a quorum (`standaloneEnabled`).
    package var standaloneEnabled = true
    /// Whether the membership may change while the ensemble runs (`reconfigEnabled`).
    package var reconfigEnabled = false
    /// Whether the election and quorum ports listen on all addresses (`quorumListenOnAllIPs`).
    package var quorumListenOnAllAddresses = false
    /// Whether a server may have several addresses (`multiAddress.enabled`).
    package var severalAddressesEnabled = false
    /// The name that distinguishes this ensemble from others (`aviary.ensemble`); nil if it has
    /// none.
    package var ensemble: String?
    /// Whether an ensemble without a name gets a number when it is founded (`aviary.foundingId`).
    package var keepsFounding = false
    /// Whether a caller must be the process at its member's address (`aviary.verifyPeers`).
    package var verifiesPeers = true
    /// The path of the file with the members (`dynamicConfigFile`); nil if zoo.cfg lists them
    /// itself.
    package var dynamicConfigFile: String?
    /// The role of this server in `peerType`: true is an observer.
    ///
    /// Nil if the key is missing; the server's own member line decides in any case.
    package var isObserver: Bool?
    /// The port on which followers serve observers in the leader's place (`observerMasterPort`);
    /// nil if they do not.
    package var observerMasterPort: UInt16?
    /// The pause of an observer before it connects again if no server accepts it
    /// (`observer.reconnectDelayMs`).
    package var observerReconnectDelay: Int64 = 0
    /// Limits for elections and learners; nil values leave the choice to this server.
    package var quorumLimits = QuorumLimits()
    /// Whether an observer keeps a log and snapshots on disk (`syncEnabled`).
    package var observersKeepLog = true
    /// The number of snapshots that the purge keeps (`autopurge.snapRetainCount`), at least 3.
    package var purgeRetainCount = 3
    /// The milliseconds between two purges (`autopurge.purgeInterval`); 0 is never.
    package var purgeInterval: Int64 = 0
    /// The four letter words that are answered, separated by commas (`4lw.commands.whitelist`); nil
    /// is the default list.
    package var fourLetterWords: String?
    /// Authentication and permissions.
    package var access = AccessConfiguration()
    /// Limits for what clients may ask for at once.
    package var limits = LimitConfiguration()
    /// Whether new sessions are local: only their own server knows them (`localSessionsEnabled`).
    package var localSessionsEnabled = false
    /// Whether a local session becomes global when it creates an ephemeral znode
    /// (`localSessionsUpgradingEnabled`).
    package var localSessionsUpgradingEnabled = false
    /// Whether a server without a quorum serves reads (`readonlymode.enabled`).
    package var readOnlyModeEnabled = false
    /// Allows TTL znodes (`extendedTypesEnabled`).
    package var extendedTypesEnabled = false
    /// The time between two searches for unused containers and expired TTL znodes
    /// (`znode.container.checkIntervalMs`).
    package var reapingInterval: Int64 = 60_000
    /// The most containers and TTL znodes deleted in a minute (`znode.container.maxPerMinute`).
    package var reapedPerMinuteMax: Int64 = 10_000
    /// The time that a container may wait for its first child; 0 is forever
    /// (`znode.container.maxNeverUsedIntervalMs`).
    package var containerNeverUsedInterval: Int64 = 0
    /// Whether hard quota limits refuse writes (`enforceQuota`).
    package var enforcesQuotas = false
    /// The most reads in one multiRead (`multiRead.maxOps`); nil is no limit.
    package var multiReadCountMax: Int?
    /// The most bytes of its answer (`multiRead.maxResponseBytes`); nil to follow `jute.maxbuffer`.
    package var multiReadSizeMax: Int?
    /// Whether transactions and snapshots carry a digest of the tree (`digest.enabled`).
    package var digestEnabled = true
    /// Whether a leader serves clients (`leaderServes`).
    package var leaderServes = true
    /// The most transactions between two snapshots (`snapCount`).
    package var snapshotTransactionCount = 100_000
    /// The most bytes of log between two snapshots (`snapSizeLimitInKb`); 0 or less is no limit.
    package var snapshotLogSizeMax: Int64 = 4_194_304 << 10
    /// The bytes by which log files are enlarged in advance (`preAllocSize`).
    package var preallocationSize = 65536 << 10
    /// The most bytes of a log file (`txnLogSizeLimitInKb`); 0 or less is no limit.
    package var logFileSizeMax: Int64 = -1
    /// The compression of snapshots, `gz` or `snappy` (`snapshot.compression.method`); nil is none.
    package var snapshotCompression: String?
    /// Whether the log is synced to disk before a write is acknowledged (`forceSync`).
    package var forceSync = true
    /// The time limit for connections to other servers (`cnxTimeout`).
    package var connectTimeout: Int32 = 5000
    /// Whether a server may start from logs without any snapshot (`snapshot.trust.empty`).
    package var trustsEmptySnapshot = false
    /// Whether a server without data may begin with an empty database (`db.autocreate`).
    package var createsDatabase = true
    /// Whether missing data directories are created (`datadir.autocreate`).
    package var createsDirectories = true
    /// The number of committed transactions kept in memory for learners (`commitLogCount`), at
    /// least 500.
    package var committedLogCountMax = 500
    /// The size of the log, relative to a snapshot, up to which a learner gets log entries and not
    /// a snapshot (`snapshotSizeFactor`).
    ///
    /// 0 is any size, below 0 is never.
    package var snapshotSizeFactor = 0.33
    /// The time after which a sync of the log counts as slow (`fsync.warningthresholdms`).
    package var slowSyncMilliseconds: Int64 = 1000
    /// The port for clients with TLS only (`secureClientPort`); nil if there is none.
    package var secureClientPort: UInt16?
    /// The address of that port (`secureClientPortAddress`); nil is all addresses.
    package var secureClientPortAddress: String?
    /// Whether the client port accepts both plain connections and TLS (`client.portUnification`).
    package var isClientPortUnified = false
    /// What such a port does with clients without TLS (`aviary.plainClients`).
    package var plainClients = PlainClients.allow
    /// TLS for clients (`ssl.…`).
    package var tls = TLSSettings()
    /// Whether servers dial each other with TLS (`sslQuorum`).
    package var usesQuorumTLS = false
    /// Whether the ports for servers accept both plain connections and TLS (`portUnification`).
    package var isQuorumPortUnified = false
    /// TLS between servers (`ssl.quorum.…`).
    package var quorumTLS = TLSSettings()
    /// Logins between servers (`quorum.auth.…`).
    package var quorumLogin = QuorumLogin()
    /// The most TLS handshakes of clients at the same time
    /// (`netty.server.outstandingHandshake.limit`); 0 or less is no limit.
    package var handshakesMax = -1
    /// Whether TLS connections are closed before the handshake while the server does not serve
    /// (`netty.server.earlyDropSecureConnectionHandshakes`).
    package var dropsHandshakesEarly = false
    /// Whether the log records every change and the client that asked for it (`audit.enable`).
    package var isAudited = false
    /// Whether the server records the addresses and names of its clients (`aviary.recordClients`).
    package var recordsClients = true
    /// The number of I/O threads (`aviary.ioThreads`); nil to follow the cores.
    package var ioThreadCount: Int?
    /// Whether ClickHouse gets the extensions of its Keeper (`aviary.keeperExtensions`).
    package var hasKeeperExtensions = true
    /// The server's memory in bytes (`aviary.memoryLimitMb`); nil asks the kernel, and 0 refuses no write.
    package var memoryLimit: Int?
    /// Whether clients stay connected through a change of leader (`aviary.keepConnections`).
    package var keepsConnections = true
    /// Whether a server replaces a tree that differs from the majority's (`aviary.repairTree`).
    package var repairsTree = true
    /// Whether refusals that Apache ZooKeeper lacks have the codes -125 and -124 (`aviary.newerErrorCodes`).
    package var sendsNewerErrorCodes = false
    /// The availability zone of this server, for ClickHouse (`aviary.zone`).
    package var zone: String?
    /// The client addresses for watchers of `/zookeeper/config` (`aviary.advertiseAddresses`).
    package var advertisedAddresses = AdvertisedAddresses.auto
    /// The duration from which a request counts as slow (`aviary.slowRequestMs`); 0 is never.
    package var slowRequestMilliseconds: Int64 = 1000
    /// The collector that gets the spans of requests (`aviary.otlpEndpoint`); nil if there is none.
    package var spanCollector: HTTPAddress?
    /// The AdminServer, for administrators.
    package var admin = AdminConfiguration()
    /// The console, at the port of the AdminServer.
    package var console = ConsoleConfiguration()
    /// The endpoint for Prometheus.
    package var metrics = MetricsConfiguration()
    /// The servers that the file itself lists.
    ///
    /// Their version is 0.
    package var membership = Membership(version: 0, members: [])
    /// All entries in the order of the file, for rewriting it.
    package var entries: [PropertiesFile.Entry] = []

    package init() {}
}

/// Limits for how servers find and follow each other; nil if the file does not set them.
package struct QuorumLimits: Equatable, Sendable {
    /// The ticks during which a learner retries a leader that it cannot reach
    /// (`connectToLearnerMasterLimit`).
    package var leaderTicks: Int64?
    /// How long a new leader waits for its epoch, in milliseconds
    /// (`leader.maxTimeToWaitForEpoch`).
    ///
    /// After that, it gives up as soon as a voter looks for a leader.
    package var epochPatience: Int64?
    /// The shortest pause before votes are sent again, in milliseconds
    /// (`fastleader.minNotificationInterval`).
    package var resendDelayMin: Int64?
    /// The longest pause before votes are sent again, in milliseconds
    /// (`fastleader.maxNotificationInterval`).
    package var resendDelayMax: Int64?
    /// How long a connected server may take to send its first message on the election port, in
    /// milliseconds (`quorumCnxnTimeoutMs`).
    package var greetingTimeout: Int64?
    /// The most observers that get a snapshot at the same time (`leader.maxConcurrentSnapSyncs`).
    package var snapshotSynchronizationsMax: Int64?
    /// The most observers that get a part of the history at the same time
    /// (`leader.maxConcurrentDiffSyncs`).
    package var differenceSynchronizationsMax: Int64?
    /// The silence after which voters that agree replace their leader, in milliseconds
    /// (`aviary.leaderTimeoutMs`); 0 waits `syncLimit` ticks.
    package var leaderTimeout: Int64 = 400
    /// How many servers must have no data before they found an ensemble (`aviary.serverCount`).
    package var serverCount = 0
    /// Whether the last packets of a link are logged when it ends (`messageTracker.Enabled`).
    package var tracksPackets = false
    /// The number of those packets in each direction (`messageTracker.BufferSize`).
    package var trackedPacketsMax = 10
    /// Whether a dial is given up early if the server has other addresses
    /// (`multiAddress.reachabilityCheckEnabled`).
    package var checksReachability = true
    /// The milliseconds after which such a dial is given up
    /// (`multiAddress.reachabilityCheckTimeoutMs`).
    package var reachabilityPatience: Int64 = 1000
    /// Whether every learner gets a snapshot, for tests (`forceSnapshotSync`).
    package var sendsSnapshotsOnly = false

    package init() {}
}

extension ServerConfiguration {
    /// The most bytes of a transaction, and of a packet between servers: the limit of a request and
    /// what servers add to it.
    package var packetSizeMax: Int {
        // Older versions of Apache ZooKeeper always added 1024 bytes, and newer ones add at least
        // that.
        requestSizeMax + max(requestSizeExtra ?? requestSizeMax, 1024)
    }

    /// Whether the server runs standalone, because the file lists no other participant.
    package var isStandalone: Bool {
        membership.voters.isEmpty && membership.members.isEmpty
            || (membership.voters.count == 1 && membership.members.count == 1 && standaloneEnabled)
    }

    /// Parses a zoo.cfg.
    ///
    /// The second part of the result contains all errors and warnings. If there is an error, the
    /// first part must not be used.
    ///
    /// Options of the environment apply if the file does not set the same key. One of them applies
    /// in any case: the option that forbids new directories.
    package static func parse(
        _ text: String, file: String, environment: ServerEnvironment = ServerEnvironment()
    ) -> (configuration: ServerConfiguration, problems: [ConfigurationProblem]) {
        guard !text.utf8.contains(0) else {
            let message =
                "this is not plain text, perhaps UTF-16: save it as UTF-8 in your editor"
            return (
                ServerConfiguration(),
                [ConfigurationProblem(.error, message, file: file, line: nil)]
            )
        }
        let options = JavaOptions.read(environment.javaFlags)
        var parser = ServerConfigurationParser(
            PropertiesFile(text), file: file, options: options.settings,
            isStart: environment.isStart)
        parser.run()
        if environment.forbidsNewDirectories { parser.configuration.createsDirectories = false }
        return (parser.configuration, parser.problems + environment.notes())
    }

    /// Checks the settings that depend on the members, after all members are known.
    package func checkMembers(file: String) -> [ConfigurationProblem] {
        func problem(_ message: String) -> [ConfigurationProblem] {
            [ConfigurationProblem(.error, message, file: file, line: nil)]
        }
        let voters = membership.voters.count
        let observers = membership.observers.count
        if membership.members.isEmpty {
            return standaloneEnabled
                ? [] : problem("standaloneEnabled=false needs at least one server.N line")
        }
        if voters == 0 { return problem("there are observers, but no participant to follow") }
        if voters == 1, standaloneEnabled, observers > 0 {
            return problem(
                "an observer cannot follow a standalone server; set standaloneEnabled=false")
        }
        // With groups or weights, the number of voters does not decide.
        guard voters % 2 == 0, !membership.isHierarchical else { return [] }
        let warning =
            "With \(voters) voting servers \(voters == 2 ? "none" : "\((voters - 1) / 2)") may "
            + "fail, the same as with \(voters - 1)"
        return [ConfigurationProblem(.warning, warning, file: file, line: nil)]
    }
}
