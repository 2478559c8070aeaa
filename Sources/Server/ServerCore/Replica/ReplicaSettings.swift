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
    /// The keys of zoo.cfg; the fields below have what the driver derives or measures.
    package var keys = ServerConfiguration()
    /// A configuration that was proposed but not in force when the server last ended; nil if there
    /// is none.
    package var lastSeenMembership: Membership?
    /// Authentication and permissions.
    package var access = AccessSettings()
    /// How clients take turns.
    package var shares = ShareSettings.unlimited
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
    /// What the server tells about single requests and about trouble to come.
    package var tracing = TracingSettings()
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
        min(keys.packetSizeMax, Transaction.sizeMax) - Transaction.overhead
    }

    /// Whether connections outlive a leader (`aviary.keepConnections`).
    var keepsConnections: Bool { quorum?.logsSessionMoves ?? false }

    /// The shortest session timeout granted, milliseconds.
    var timeoutMin: Int32 {
        keys.sessionTimeoutMin >= 0 ? keys.sessionTimeoutMin : keys.tickTime &* 2
    }

    /// The longest session timeout granted, milliseconds.
    var timeoutMax: Int32 {
        keys.sessionTimeoutMax >= 0 ? keys.sessionTimeoutMax : keys.tickTime &* 20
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
