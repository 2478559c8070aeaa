// The keys for the server itself, its ensemble and its clients.

extension ConfigurationKey {
    private static func positive(_ number: Int64) -> Int64? { number > 0 ? number : nil }
    private static func unlimited(_ number: Int64) -> Int64? { number > 0 ? number : .max }
    // No transaction is that large, and the sum of both limits must fit into 32 bits.
    private static func packetSize(_ size: Int64) -> Int64 { min(size, Int64(Int32.max / 4)) }

    /// What a server is and does.
    static let ofServer: [ConfigurationKey] = [
        .optionalText("dynamicConfigFile", \.dynamicConfigFile, .file)
            .means("The file with the members, if zoo.cfg does not list them."),
        .number("tickTime", \.tickTime, .upToOneDay, .file)
            .means("The milliseconds of a tick, the unit of several timeouts."),
        .flag("standaloneEnabled", \.standaloneEnabled, .file)
            .means("Whether a single voter runs standalone, so that no server can join it."),
        .flag("reconfigEnabled", \.reconfigEnabled, .file)
            .means("Whether the members may change while the ensemble runs."),
        .flag("extendedTypesEnabled", \.extendedTypesEnabled)
            .means("Whether clients may create TTL znodes."),
        .flag("enforceQuota", \.enforcesQuotas, .live)
            .means("Whether the hard limits of quotas refuse writes."),
        .optional("multiRead.maxOps", \.multiReadCountMax, .all, .java, .live, stored: unlimited)
            .means("The most reads in one multiRead.", default: "no limit"),
        .optional(
            "multiRead.maxResponseBytes", \.multiReadSizeMax, .all, .java, .live, stored: unlimited
        )
        .means("The largest multiRead reply, up to 64 MiB.", default: "64 MiB"),
        .flag("digest.enabled", \.digestEnabled)
            .means("Whether transactions and snapshots carry a digest of the tree."),
        .flag("readonlymode.enabled", \.readOnlyModeEnabled, .bare)
            .means("Whether a server without a quorum serves reads to clients that allow it."),
        .number("znode.container.checkIntervalMs", \.reapingInterval, .fromOne, .java, .bare)
            .means("The time between two searches for empty containers and expired TTL znodes."),
        .number("znode.container.maxPerMinute", \.reapedPerMinuteMax, .fromOne, .java, .bare)
            .means("The most containers and TTL znodes that the leader deletes in a minute."),
        .number(
            "znode.container.maxNeverUsedIntervalMs", \.containerNeverUsedInterval, .fromZero,
            .java, .bare
        )
        .means("How long a container may wait for its first child. 0 is forever."),
        .word("leaderServes", \.leaderServes, "yes", or: "no")
            .means("Whether the leader serves clients."),
        .custom("aviary.ensemble", \.ensemble, "text") { $0.readEnsemble($1) }
            .means("The name by which servers refuse the data of another ensemble."),
        .flag("aviary.foundingId", \.keepsFounding)
            .means("Whether an ensemble without a name gets a random id from its first leader."),
        .flag("aviary.keepConnections", \.keepsConnections)
            .means("Whether clients stay connected through an election."),
        .flag("aviary.repairTree", \.repairsTree)
            .means("Whether a server replaces a tree that differs from the majority's."),
        .flag("aviary.newerErrorCodes", \.sendsNewerErrorCodes)
            .means("Whether Aviary's own refusals have the codes -125 and -124."),
        .flag("aviary.verifyPeers", \.verifiesPeers)
            .means("Whether a calling voter must answer at its address. This keeps clones out."),
    ]

    /// The files of a server.
    static let ofStorage: [ConfigurationKey] = [
        .text("dataDir", \.dataDirectory, .file)
            .means("The directory for snapshots and `myid`.", default: "none: it is required"),
        .text("dataLogDir", \.logDirectory, .file)
            .means("The directory for the transaction log.", default: "as dataDir"),
        .flag("snapshot.trust.empty", \.trustsEmptySnapshot)
            .means("Whether a server may start from logs without any snapshot."),
        .flag("db.autocreate", \.createsDatabase)
            .means("Whether a server without data may vote, and begin an empty tree."),
        .optional("aviary.memoryLimitMb", \.memoryLimit, 0...16_777_216) { $0 << 20 }
            .means("The server's memory. 0 refuses no write.", default: "as the kernel allows"),
        .flag("datadir.autocreate", \.createsDirectories)
            .means("Whether the server creates missing data directories."),
        .word("forceSync", \.forceSync, "yes", or: "no")
            .means("Whether the log is synced to disk before a write is acknowledged."),
        .custom("snapshot.compression.method", \.snapshotCompression, "gz or snappy") {
            $0.readCompression($1)
        }
        .means("The compression of new snapshots."),
        .number("autopurge.snapRetainCount", \.purgeRetainCount, .fromMinusOne, .file, .live) {
            max(3, $0)
        }
        .means("The snapshots that a scheduled purge keeps, at least 3."),
        .custom("autopurge.purgeInterval", \.purgeInterval, "duration", .file, .live) {
            $0.readPurgeInterval($1)
        }
        .means("The hours between two purges, or a time like 30m. 0 is never.", default: "0"),
        .number("snapCount", \.snapshotTransactionCount, .fromOne, .java, .live) { max(2, $0) }
            .means("The most transactions between two snapshots."),
        .number("snapSizeLimitInKb", \.snapshotLogSizeMax, .kilobytes, .java, .live) { $0 << 10 }
            .means("The most log between two snapshots. 0 is no limit.", default: "4194304"),
        .number("txnLogSizeLimitInKb", \.logFileSizeMax, .kilobytes, .java) { max(-1, $0 << 10) }
            .means("The size at which a new log file begins. 0 or -1 is no limit."),
        .number("preAllocSize", \.preallocationSize, 0...4_194_304) { $0 << 10 }
            .means(
                "The most KiB by which a log file grows in advance; more than 4096 counts as 4096.",
                default: "65536"),
        .number("fsync.warningthresholdms", \.slowSyncMilliseconds, .fromZero, .java, .bare)
            .means("The time after which a sync of the log counts as slow."),
    ]

    /// The ensemble: elections, synchronization and the links between servers.
    static let ofEnsemble: [ConfigurationKey] = [
        .number("initLimit", \.initLimit, 1...1_000_000, .file)
            .means("The ticks in which a server must connect to the leader and get its data."),
        .number("syncLimit", \.syncLimit, 1...1_000_000, .file)
            .means("The ticks of silence after which a server and its leader disconnect."),
        .number("cnxTimeout", \.connectTimeout, .fromOne)
            .means("The timeout for a connection to another server, in milliseconds."),
        .optional(
            "connectToLearnerMasterLimit", \.quorumLimits.leaderTicks, 0...1_000_000, .file,
            stored: positive
        )
        .means("The ticks for which a server redials a leader that refuses.", default: "1 s"),
        .optional(
            "leader.maxTimeToWaitForEpoch", \.quorumLimits.epochPatience, .fromMinusOne, .java
        ) { $0 >= 0 ? $0 : nil }
        .means("The milliseconds after which a leader without an epoch yields to new votes."),
        .optional(
            "fastleader.minNotificationInterval", \.quorumLimits.resendDelayMin, .upToOneDay, .java
        )
        .means("The first pause before a vote is sent again.", default: "100 ms"),
        .optional(
            "fastleader.maxNotificationInterval", \.quorumLimits.resendDelayMax, .upToOneDay, .java
        )
        .means("The longest pause before a vote is sent again.", default: "1600 ms"),
        .number("aviary.leaderTimeoutMs", \.quorumLimits.leaderTimeout, .fromZero, .java, .live) {
            $0 == 0 ? 0 : max(50, $0)
        }
        .means("The silence after which a majority replaces the leader. 0 is syncLimit."),
        .number("aviary.serverCount", \.quorumLimits.serverCount, .fromZero, .java)
            .means("How many servers must run without data before they found an ensemble."),
        .flag("aviary.firstStartNeedsAll", \.quorumLimits.firstStartNeedsAll, .java)
            .means("Whether servers without data found an ensemble only with all its voters."),
        .optional(
            "quorumCnxnTimeoutMs", \.quorumLimits.greetingTimeout, .fromMinusOne, .java,
            stored: positive
        )
        .means("The timeout for a greeting at the election port.", default: "as cnxTimeout"),
        .optional(
            "leader.maxConcurrentSnapSyncs", \.quorumLimits.snapshotSynchronizationsMax, .fromOne,
            .java
        )
        .means("How many observers may get a snapshot at once.", default: "10 observers"),
        .optional(
            "leader.maxConcurrentDiffSyncs", \.quorumLimits.differenceSynchronizationsMax, .fromOne,
            .java
        )
        .means("How many observers may get the log at once.", default: "100 observers"),
        .number("commitLogCount", \.committedLogCountMax, 1...1_000_000) { max(500, $0) }
            .means("The transactions that stay in memory for returning servers, at least 500."),
        .optional("observerMasterPort", \.observerMasterPort, .ports, .file, stored: positive)
            .means("The port at which followers serve observers in the leader's place."),
        .number("observer.reconnectDelayMs", \.observerReconnectDelay, .fromZero, .java)
            .means("The pause of an observer that no server has accepted."),
        .number(
            "multiAddress.reachabilityCheckTimeoutMs", \.quorumLimits.reachabilityPatience, .fromOne
        )
        .means("The time after which a server tries the next address of a member."),
        .flag("multiAddress.enabled", \.severalAddressesEnabled)
            .means("Whether a member may have several addresses."),
        .flag("multiAddress.reachabilityCheckEnabled", \.quorumLimits.checksReachability)
            .means("Whether a server gives up an address early if the member has another."),
        .flag("quorumListenOnAllIPs", \.quorumListenOnAllAddresses, .file)
            .means("Whether the election and quorum ports listen at all addresses."),
        .flag("syncEnabled", \.observersKeepLog, .file)
            .means("Whether an observer keeps a log and snapshots on disk."),
        .flag("observer.syncEnabled", \.observersKeepLog)
            .means("The same as `syncEnabled`."),
        .flag("forceSnapshotSync", \.quorumLimits.sendsSnapshotsOnly)
            .means("Whether the leader sends a snapshot to each server that connects."),
        .flag("messageTracker.Enabled", \.quorumLimits.tracksPackets, .java)
            .means("Whether the last packets between two servers are logged at a disconnect."),
        .number("messageTracker.BufferSize", \.quorumLimits.trackedPacketsMax, 1...1000, .java)
            .means("How many packets of each direction are logged at a disconnect."),
        .init(name: "electionAlg", values: "3", traits: [.file]) {
            if $1.value.trimmed != "3" {
                $0.error("electionAlg=\($1.value.trimmed): only 3 exists", $1)
            }
        }
        .means("The election algorithm. There is only one.", default: "3"),
        .custom("peerType", \.isObserver, "participant or observer", .file) { $0.readPeerType($1) }
            .means(
                "This server's role. If its member line differs, that line decides.",
                default: "as its member line"),
        .custom("snapshotSizeFactor", \.snapshotSizeFactor, "up to 1") {
            $0.readSnapshotSizeFactor($1)
        }
        .means("The leader sends log up to this share of a snapshot.", default: "0.33"),
        .init(name: "oraclePath", values: "text", traits: [.fileOrProperty]) {
            $0.warn(
                "oraclePath has no effect: with it, one of two servers could continue alone and "
                    + "lose acknowledged writes. Add a third server, so that one may fail", $1)
        }
        .means("It has no effect, because an oracle can lose acknowledged writes."),
    ]

    /// The port for clients, and their sessions.
    static let ofClients: [ConfigurationKey] = [
        .optionalText("clientPortAddress", \.clientPortAddress, .file)
            .means("The address of the client port.", default: "all addresses"),
        .optional("clientPort", \.clientPort, .ports, .file)
            .means(
                "The port for clients, unless the member line names it.",
                default: "2181, unless there is a port for TLS"),
        .number("clientPortListenBacklog", \.listenBacklog, .fromMinusOne, .file)
            .means("The backlog of the client port. With -1, the server chooses."),
        .number("minSessionTimeout", \.sessionTimeoutMin, .fromMinusOne, .file, .live)
            .means("The shortest session timeout, in milliseconds. -1 is 2 ticks."),
        .number("maxSessionTimeout", \.sessionTimeoutMax, .fromMinusOne, .file, .live)
            .means("The longest session timeout, in milliseconds. -1 is 20 ticks."),
        .number("maxClientCnxns", \.connectionsPerAddressMax, .fromMinusOne, .file, .live)
            .means("The most connections from one address to one server. 0 is no limit."),
        .number("maxCnxns", \.connectionsMax, .fromMinusOne, .java, .live)
            .means("The most client connections of one server. 0 is no limit."),
        .number("globalOutstandingLimit", \.outstandingRequestsMax, .fromOne, .java, .live)
            .means("The most unanswered requests in the ensemble. Further ones wait."),
        .number("jute.maxbuffer", \.requestSizeMax, .fromOne, .java, .bare, stored: packetSize)
            .means("The most bytes of a request, and so of a znode."),
        .optional(
            "jute.maxbuffer.extrasize", \.requestSizeExtra, .fromZero, .java, stored: packetSize
        )
        .means("The bytes that servers may add to a request.", default: "as jute.maxbuffer"),
        .flag("localSessionsEnabled", \.localSessionsEnabled, .file)
            .means("Whether only its own server knows a new session."),
        .flag("localSessionsUpgradingEnabled", \.localSessionsUpgradingEnabled, .file)
            .means("Whether a local session becomes global when it creates an ephemeral znode."),
        .custom("4lw.commands.whitelist", \.fourLetterWords, "list", .live) {
            $0.readFourLetterWords($1)
        }
        .means(
            "The four-letter words that the server answers, or `*` for all.",
            default: "srvr, ruok, mntr, isro, envi, conf, stat, dirs, wchs, hash"),
    ]
}

extension ServerConfigurationParser {
    fileprivate mutating func readFourLetterWords(_ entry: PropertiesFile.Entry) {
        let words = entry.value.trimmed.items
        if let item = words.first(where: { $0.unicodeScalars.contains(where: Blank.contains) }) {
            warn("\(entry.key): \"\(item)\" is not one word; write a comma between words", entry)
        }
        configuration.fourLetterWords = words.joined(separator: ",")
    }

    fileprivate mutating func readEnsemble(_ entry: PropertiesFile.Entry) {
        let value = entry.value.trimmed
        guard !value.isEmpty, value.utf8.count <= 200,
            value.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
        else {
            return error(
                "aviary.ensemble=\(value): use 1 to 200 ASCII characters without spaces", entry)
        }
        configuration.ensemble = value
    }

    /// Reads hours, or a number with a unit as in Apache ZooKeeper 3.10: `30m`.
    fileprivate mutating func readPurgeInterval(_ entry: PropertiesFile.Entry) {
        let value = entry.value.trimmed.lowercased()
        let units: [String: Int64] = [
            "": 3_600_000, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000,
        ]
        let unit = String(value.drop { "+-0123456789".contains($0) })
        guard let number = Int32(value.dropLast(unit.count)), number >= -1, let size = units[unit]
        else {
            return error(
                "autopurge.purgeInterval=\(value): hours are needed, or a number with one of the "
                    + "units ms, s, m, h and d", entry)
        }
        // A purge reads the whole directory, so there is at most one a second. The upper bound is a
        // century.
        let interval = min(Int64(number) * size, 3_153_600_000_000)
        configuration.purgeInterval = interval > 0 ? max(1000, interval) : 0
    }

    fileprivate mutating func readPeerType(_ entry: PropertiesFile.Entry) {
        let value = entry.value.trimmed
        switch value.lowercased() {
        case "observer": configuration.isObserver = true
        case "participant": configuration.isObserver = false
        default: error("peerType=\(value): it must be participant or observer", entry)
        }
    }

    fileprivate mutating func readCompression(_ entry: PropertiesFile.Entry) {
        let value = entry.value.trimmed
        switch value {
        case "gz", "snappy": configuration.snapshotCompression = value
        case "": configuration.snapshotCompression = nil
        default:
            warn("\(entry.key)=\(value): write gz or snappy; snapshots are not compressed", entry)
        }
    }

    fileprivate mutating func readSnapshotSizeFactor(_ entry: PropertiesFile.Entry) {
        let value = entry.value.trimmed
        guard let factor = Double(value), factor.isFinite else {
            return error("snapshotSizeFactor=\(value): a number is needed, such as 0.33", entry)
        }
        // Above 1 the log would be more expensive than the snapshot. Apache ZooKeeper also uses its
        // default then.
        if factor <= 1 { configuration.snapshotSizeFactor = factor }
    }
}
