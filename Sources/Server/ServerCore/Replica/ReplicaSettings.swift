package import AviaryRecords
package import Configuration
package import Quorum

/// The settings of a replica.
package struct ReplicaSettings: Sendable {
    /// The server's id; 0 on a standalone server.
    package var server: ServerID
    /// The settings of the quorum peer; nil on a standalone server.
    package var quorum: QuorumSettings?
    /// The membership at startup; empty on a standalone server.
    package var membership: Membership
    /// The length of a tick, in milliseconds (`tickTime`).
    package var tickTimeMilliseconds: Int32 = 3000
    /// The shortest session timeout, in milliseconds (`minSessionTimeout`); -1 is twice the tick
    /// time.
    package var sessionTimeoutMillisecondsMin: Int32 = -1
    /// The longest session timeout, in milliseconds (`maxSessionTimeout`); -1 is 20 times the tick
    /// time.
    package var sessionTimeoutMillisecondsMax: Int32 = -1
    /// The longest request, in bytes (`jute.maxbuffer`).
    package var requestSizeMax: Int = 0xfffff
    /// The largest packet between servers, in bytes: `jute.maxbuffer` plus
    /// `jute.maxbuffer.extrasize`.
    ///
    /// Nil is twice the longest request.
    package var packetSizeMax: Int?
    /// The most connections from one address (`maxClientCnxns`); 0 is no limit.
    package var connectionsPerAddressMax: Int = 60
    /// The most connections in all (`maxCnxns`); 0 is no limit.
    package var connectionsMax: Int = 0
    /// The most unanswered requests in the whole ensemble (`globalOutstandingLimit`).
    ///
    /// Each server applies its share, and pauses connections that send more.
    package var outstandingRequestsMax: Int = 1000
    /// Whether clients may create TTL znodes (`extendedTypesEnabled`).
    package var extendedTypesEnabled = false
    /// Whether clients can ask for Keeper's dialect (`aviary.keeperExtensions`).
    package var hasKeeperExtensions = true
    /// The availability zone of this server (`aviary.zone`).
    package var zone: String?
    /// The client addresses for watchers of `/zookeeper/config` (`aviary.advertiseAddresses`).
    package var advertisedAddresses = AdvertisedAddresses.auto
    /// Whether the client port also accepts TLS (`client.portUnification`).
    package var isClientPortUnified = false
    /// Whether hard limits of quotas refuse writes (`enforceQuota`).
    package var enforcesQuotas = false
    /// The most reads in one multiRead (`multiRead.maxOps`); nil is no limit.
    package var multiReadCountMax: Int?
    /// The most bytes of its answer (`multiRead.maxResponseBytes`); nil to follow `jute.maxbuffer`.
    package var multiReadSizeMax: Int?
    /// Whether transactions and snapshots carry a digest of the tree (`digest.enabled`).
    package var digestEnabled = true
    /// Whether the membership may change while the ensemble runs (`reconfigEnabled`).
    package var reconfigEnabled = false
    /// Whether a single participant serves without a quorum (`standaloneEnabled`).
    ///
    /// If so, a reconfiguration must leave at least two participants.
    package var standaloneEnabled = true
    /// A configuration that was proposed but not in force when the server last ended; nil if there
    /// is none.
    package var lastSeenMembership: Membership?
    /// Whether a leader serves clients (`leaderServes`).
    package var leaderServes = true
    /// Authentication and permissions.
    package var access = AccessSettings()
    /// How much clients may ask for at once.
    package var limits = LimitConfiguration()
    /// How clients take turns.
    package var shares = ShareSettings.unlimited
    /// Whether new sessions are local: only their own server knows them (`localSessionsEnabled`).
    package var localSessionsEnabled = false
    /// Whether a local session becomes global when it creates an ephemeral znode
    /// (`localSessionsUpgradingEnabled`).
    package var localSessionsUpgradingEnabled = false
    /// Whether a server without a quorum serves reads (`readonlymode.enabled`).
    package var readOnlyModeEnabled = false
    /// The milliseconds between two searches for unused containers and expired TTL znodes
    /// (`znode.container.checkIntervalMs`).
    package var reapingIntervalMilliseconds: Int64 = 60_000
    /// The most containers and TTL znodes deleted in a minute (`znode.container.maxPerMinute`).
    package var reapedPerMinuteMax: Int64 = 10_000
    /// The milliseconds that a container may wait for its first child; 0 is forever
    /// (`znode.container.maxNeverUsedIntervalMs`).
    package var containerNeverUsedMilliseconds: Int64 = 0
    /// The most transactions between two snapshots (`snapCount`).
    ///
    /// Each server draws a random number from the upper half of this.
    package var snapshotTransactionCount: Int = 100_000
    /// The most bytes of log between two snapshots (`snapSizeLimitInKb`); 0 or less is no limit.
    package var snapshotLogSizeMax: Int64 = 4_294_967_296
    /// About so many bytes of a snapshot for a learner are made between two requests.
    package var transferSliceBytes = SnapshotTransfer.sliceBytes
    /// The memory of this server, which bounds its buffers.
    package var memory = MemoryBudget(limit: nil)
    /// Whether that memory also bounds the tree (`aviary.memoryLimitMb` is not 0).
    package var limitsTree = true
    /// The most bytes of replies that the driver has not taken yet, over all connections.
    ///
    /// Beyond it, connections with much unsent output are closed.
    package var outputMaxOfAll: Int = 256 << 20
    /// The four letter words that are answered (`4lw.commands.whitelist`); `srvr` always is.
    package var fourLetterWords: FourLetterWords.Whitelist = .standard
    /// The milliseconds after which a sync of the log counts as slow (`fsync.warningthresholdms`).
    package var slowSyncMilliseconds: Int64 = 1000
    /// What the server tells about single requests and about trouble to come.
    package var tracing = TracingSettings()
    /// Whether the log records every change and the client that asked for it (`audit.enable`).
    package var isAudited = false
    /// Whether the driver gets a record of each client (`aviary.recordClients`).
    package var recordsClients = false
    /// The counter that measures requests; without one, their time counts as 0.
    package var tickCount: TickCount = { 0 }
    /// What `conf` and `envi` print about the process.
    package var description = ServerDescription()

    /// Creates settings with the defaults for everything else.
    package init(server: ServerID, quorum: QuorumSettings?, membership: Membership) {
        self.server = server
        self.quorum = quorum
        self.membership = membership
    }

    /// The most bytes of a transaction's body.
    ///
    /// Every learner must accept it, also one that runs Apache ZooKeeper with the same
    /// `jute.maxbuffer`.
    var bodySizeMax: Int {
        min(packetSizeMax ?? requestSizeMax * 2, Transaction.sizeMax) - Transaction.overhead
    }

    /// Whether this server replaces a tree that differs from the majority's (`aviary.repairTree`).
    package var repairsTree = true
    /// Whether refusals that Apache ZooKeeper lacks have the codes -125 and -124 (`aviary.newerErrorCodes`).
    package var sendsNewerErrorCodes = false
    /// Whether connections outlive a leader (`aviary.keepConnections`).
    var keepsConnections: Bool { quorum?.logsSessionMoves ?? false }

    /// The shortest session timeout granted, milliseconds.
    var timeoutMin: Int32 {
        sessionTimeoutMillisecondsMin >= 0
            ? sessionTimeoutMillisecondsMin : tickTimeMilliseconds &* 2
    }

    /// The longest session timeout granted, milliseconds.
    var timeoutMax: Int32 {
        sessionTimeoutMillisecondsMax >= 0
            ? sessionTimeoutMillisecondsMax : tickTimeMilliseconds &* 20
    }
}

/// Facts about the process and its configuration, for the commands that show them.
package struct ServerDescription: Sendable {
    /// The version in the form of `srvr`: `3.9.5-aviary…, built on …`.
    package var version = ""
    /// The client port; -1 if there is none.
    package var clientPort: Int32 = -1
    /// The client port for TLS; -1 if there is none.
    package var secureClientPort: Int32 = -1
    /// Whether `mntr` names the clients without TLS.
    package var reportsPlainClients = false
    /// Whether `mntr` of a leader names its learners.
    package var reportsLearners = false
    /// The backlog of the client port (`clientPortListenBacklog`); -1 if it is not set.
    package var clientPortListenBacklog: Int32 = -1
    /// The absolute path of the snapshots, with `version-2`.
    package var dataDirectory = ""
    /// The absolute path of the logs, with `version-2`.
    package var logDirectory = ""
    /// Returns the figures of the process for `mntr`, such as open descriptors, with keys without
    /// `zk_`.
    package var processFigures: @Sendable () -> [(key: String, value: String)] = { [] }
    /// The lines of `envi` after its title, in order.
    package var environment: [(key: String, value: String)] = []
    /// The user that runs the process.
    package var user = ""
    /// The text of the configuration file, as it was read.
    package var initialText: String?
    /// The settings in force for `system_properties`, by their full name: those that
    /// `configuration` does not show.
    package var properties: [(key: String, value: String)] = []
    package init() {}
}
