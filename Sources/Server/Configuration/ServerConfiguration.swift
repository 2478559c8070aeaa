package import AviaryRecords

/// The settings of a zoo.cfg, checked and with their types.
///
/// The rows of `ConfigurationKey` explain the fields. A field has a comment only if it differs from its key.
package struct ServerConfiguration: Equatable, Sendable {
    package var dataDirectory = ""
    package var logDirectory = ""
    package var clientPort: UInt16?
    package var clientPortAddress: String?
    package var listenBacklog: Int32 = -1
    package var tickTime: Int32 = 3000
    package var initLimit: Int32 = 10
    package var syncLimit: Int32 = 5
    package var sessionTimeoutMin: Int32 = -1
    package var sessionTimeoutMax: Int32 = -1
    package var connectionsPerAddressMax = 60
    package var connectionsMax = 0
    package var outstandingRequestsMax = 1000
    package var requestSizeMax = 0xfffff
    package var requestSizeExtra: Int?
    package var standaloneEnabled = true
    package var reconfigEnabled = false
    package var quorumListenOnAllAddresses = false
    package var severalAddressesEnabled = false
    package var ensemble: String?
    package var keepsFounding = false
    package var verifiesPeers = true
    package var dynamicConfigFile: String?
    package var isObserver: Bool?
    package var observerMasterPort: UInt16?
    package var observerReconnectDelay: Int64 = 0
    /// Limits for elections and learners; nil values leave the choice to this server.
    package var quorumLimits = QuorumLimits()
    package var observersKeepLog = true
    package var purgeRetainCount = 3
    /// The milliseconds between two purges (`autopurge.purgeInterval`); 0 is never.
    package var purgeInterval: Int64 = 0
    package var fourLetterWords: String?
    /// Authentication and permissions.
    package var access = AccessConfiguration()
    /// Limits for what clients may ask for at once.
    package var limits = LimitConfiguration()
    package var localSessionsEnabled = false
    package var localSessionsUpgradingEnabled = false
    package var readOnlyModeEnabled = false
    package var extendedTypesEnabled = false
    package var reapingInterval: Int64 = 60_000
    package var reapedPerMinuteMax: Int64 = 10_000
    package var containerNeverUsedInterval: Int64 = 0
    package var enforcesQuotas = false
    package var multiReadCountMax: Int?
    package var multiReadSizeMax: Int?
    package var digestEnabled = true
    package var leaderServes = true
    package var snapshotTransactionCount = 100_000
    /// The most bytes of log between two snapshots (`snapSizeLimitInKb`); 0 or less is no limit.
    package var snapshotLogSizeMax: Int64 = 4_194_304 << 10
    /// The bytes by which log files are enlarged in advance (`preAllocSize`).
    package var preallocationSize = 65536 << 10
    /// The most bytes of a log file (`txnLogSizeLimitInKb`); 0 or less is no limit.
    package var logFileSizeMax: Int64 = -1
    package var snapshotCompression: String?
    package var forceSync = true
    package var connectTimeout: Int32 = 5000
    package var trustsEmptySnapshot = false
    package var createsDatabase = true
    package var createsDirectories = true
    package var committedLogCountMax = 500
    /// The size of the log, relative to a snapshot, up to which a learner gets log entries and not
    /// a snapshot (`snapshotSizeFactor`).
    ///
    /// 0 is any size, below 0 is never.
    package var snapshotSizeFactor = 0.33
    package var slowSyncMilliseconds: Int64 = 1000
    package var secureClientPort: UInt16?
    package var secureClientPortAddress: String?
    package var isClientPortUnified = false
    package var plainClients = PlainClients.allow
    /// TLS for clients (`ssl.…`).
    package var tls = TLSSettings()
    package var usesQuorumTLS = false
    package var isQuorumPortUnified = false
    /// TLS between servers (`ssl.quorum.…`).
    package var quorumTLS = TLSSettings()
    /// Logins between servers (`quorum.auth.…`).
    package var quorumLogin = QuorumLogin()
    /// The file with the secret between servers; nil for the one beside zoo.cfg.
    package var secretFile: String?
    package var handshakesMax = -1
    package var dropsHandshakesEarly = false
    package var isAudited = false
    package var recordsClients = true
    package var ioThreadCount: Int?
    package var hasKeeperExtensions = true
    /// The server's memory in bytes (`aviary.memoryLimitMb`); nil asks the kernel, and 0 refuses no write.
    package var memoryLimit: Int?
    package var keepsConnections = true
    package var repairsTree = true
    package var sendsNewerErrorCodes = false
    package var zone: String?
    package var advertisedAddresses = AdvertisedAddresses.auto
    package var slowRequestMilliseconds: Int64 = 1000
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
    package var leaderTicks: Int64?
    /// How long a new leader waits for its epoch, in milliseconds
    /// (`leader.maxTimeToWaitForEpoch`).
    ///
    /// After that, it gives up as soon as a voter looks for a leader.
    package var epochPatience: Int64?
    package var resendDelayMin: Int64?
    package var resendDelayMax: Int64?
    package var greetingTimeout: Int64?
    package var snapshotSynchronizationsMax: Int64?
    package var differenceSynchronizationsMax: Int64?
    package var leaderTimeout: Int64 = 400
    package var serverCount = 0
    package var firstStartNeedsAll = false
    package var tracksPackets = false
    package var trackedPacketsMax = 10
    package var checksReachability = true
    package var reachabilityPatience: Int64 = 1000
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
        parser.refuseUnprefixed(options.ofJava)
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
