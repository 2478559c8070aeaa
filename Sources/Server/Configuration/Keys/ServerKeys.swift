// The keys for the server itself, its ensemble and its clients.

extension ConfigurationKey {
    /// What a server is and does.
    static let ofServer: [ConfigurationKey] = [
        .text("dynamicConfigFile", \.dynamicConfigFile, .file),
        .number("tickTime", .upToOneDay, .file) { $0.tickTime = Int32(truncatingIfNeeded: $1) },
        .flag("standaloneEnabled", \.standaloneEnabled, .file),
        .flag("reconfigEnabled", \.reconfigEnabled, .file),
        .flag("extendedTypesEnabled", \.extendedTypesEnabled),
        .flag("enforceQuota", \.enforcesQuotas),
        .javaNumber("multiRead.maxOps", .min ... .max) {
            $0.multiReadCountMax = $1 > 0 ? Int($1) : .max
        },
        .javaNumber("multiRead.maxResponseBytes", .min ... .max) {
            $0.multiReadSizeMax = $1 > 0 ? Int($1) : .max
        },
        .flag("digest.enabled", \.digestEnabled),
        .flag("readonlymode.enabled", \.readOnlyModeEnabled, .bareProperty),
        .javaNumber("znode.container.checkIntervalMs", .fromOne, .bareProperty) {
            $0.reapingInterval = $1
        },
        .javaNumber("znode.container.maxPerMinute", .fromOne, .bareProperty) {
            $0.reapedPerMinuteMax = $1
        },
        .javaNumber("znode.container.maxNeverUsedIntervalMs", .fromZero, .bareProperty) {
            $0.containerNeverUsedInterval = $1
        },
        ConfigurationKey("leaderServes") {
            $0.configuration.leaderServes = $1.value.trimmed != "no"
        },
        ConfigurationKey("aviary.ensemble") { $0.readEnsemble($1) },
        .flag("aviary.foundingId", \.keepsFounding),
        .flag("aviary.keepConnections", \.keepsConnections),
        .flag("aviary.repairTree", \.repairsTree),
        .flag("aviary.newerErrorCodes", \.sendsNewerErrorCodes),
        .flag("aviary.verifyPeers", \.verifiesPeers),
    ]

    /// The files of a server.
    static let ofStorage: [ConfigurationKey] = [
        .text("dataDir", \.dataDirectory, .file),
        .text("dataLogDir", \.logDirectory, .file),
        .flag("snapshot.trust.empty", \.trustsEmptySnapshot),
        .flag("db.autocreate", \.createsDatabase),
        .number("aviary.memoryLimitMb", 0...(1 << 24)) { $0.memoryLimit = Int($1) << 20 },
        .flag("datadir.autocreate", \.createsDirectories),
        ConfigurationKey("forceSync") {
            $0.configuration.forceSync = $1.value.trimmed != "no"
        },
        ConfigurationKey("snapshot.compression.method") { $0.readCompression($1) },
        .number("autopurge.snapRetainCount", .fromMinusOne, .file) {
            $0.purgeRetainCount = max(3, Int($1))
        },
        ConfigurationKey("autopurge.purgeInterval", .file) { $0.readPurgeInterval($1) },
        .javaNumber("snapCount", .fromOne) { $0.snapshotTransactionCount = max(2, Int($1)) },
        .javaNumber("snapSizeLimitInKb", .kilobytes) { $0.snapshotLogSizeMax = $1 * 1024 },
        .javaNumber("txnLogSizeLimitInKb", .kilobytes) { $0.logFileSizeMax = $1 * 1024 },
        .number("preAllocSize", 0...(1 << 22)) { $0.preallocationSize = Int($1) * 1024 },
        .javaNumber("fsync.warningthresholdms", .fromZero, .bareProperty) {
            $0.slowSyncMilliseconds = $1
        },
    ]

    /// The ensemble: elections, synchronization and the links between servers.
    static let ofEnsemble: [ConfigurationKey] = [
        .number("initLimit", 1...1_000_000, .file) {
            $0.initLimit = Int32(truncatingIfNeeded: $1)
        },
        .number("syncLimit", 1...1_000_000, .file) {
            $0.syncLimit = Int32(truncatingIfNeeded: $1)
        },
        .number("cnxTimeout", .fromOne) { $0.connectTimeout = Int32(truncatingIfNeeded: $1) },
        .number("connectToLearnerMasterLimit", 0...1_000_000, .file) {
            $0.quorumLimits.leaderTicks = $1 > 0 ? $1 : nil
        },
        .javaNumber("leader.maxTimeToWaitForEpoch", .fromMinusOne) {
            $0.quorumLimits.epochPatience = $1 >= 0 ? $1 : nil
        },
        .javaNumber("fastleader.minNotificationInterval", .upToOneDay) {
            $0.quorumLimits.resendDelayMin = $1
        },
        .javaNumber("fastleader.maxNotificationInterval", .upToOneDay) {
            $0.quorumLimits.resendDelayMax = $1
        },
        .javaNumber("aviary.leaderTimeoutMs", .fromZero) {
            $0.quorumLimits.leaderTimeout = $1 == 0 ? 0 : max(50, $1)
        },
        .javaNumber("aviary.serverCount", .fromZero) { $0.quorumLimits.serverCount = Int($1) },
        .javaNumber("quorumCnxnTimeoutMs", .fromMinusOne) {
            $0.quorumLimits.greetingTimeout = $1 > 0 ? $1 : nil
        },
        .javaNumber("leader.maxConcurrentSnapSyncs", .fromOne) {
            $0.quorumLimits.snapshotSynchronizationsMax = $1
        },
        .javaNumber("leader.maxConcurrentDiffSyncs", .fromOne) {
            $0.quorumLimits.differenceSynchronizationsMax = $1
        },
        .number("commitLogCount", 1...1_000_000) { $0.committedLogCountMax = max(500, Int($1)) },
        .number("observerMasterPort", .ports, .file) {
            $0.observerMasterPort = $1 == 0 ? nil : UInt16(truncatingIfNeeded: $1)
        },
        .javaNumber("observer.reconnectDelayMs", .fromZero) { $0.observerReconnectDelay = $1 },
        .number("multiAddress.reachabilityCheckTimeoutMs", .fromOne) {
            $0.quorumLimits.reachabilityPatience = $1
        },
        .flag("multiAddress.enabled", \.severalAddressesEnabled),
        .flag("multiAddress.reachabilityCheckEnabled", \.quorumLimits.checksReachability),
        .flag("quorumListenOnAllIPs", \.quorumListenOnAllAddresses, .file),
        .flag("syncEnabled", \.observersKeepLog, .file),
        .flag("observer.syncEnabled", \.observersKeepLog),
        .flag("forceSnapshotSync", \.quorumLimits.sendsSnapshotsOnly),
        .lenientFlag("messageTracker.Enabled", \.quorumLimits.tracksPackets),
        .javaNumber("messageTracker.BufferSize", 1...1000) {
            $0.quorumLimits.trackedPacketsMax = Int($1)
        },
        ConfigurationKey("electionAlg", .file) { parser, entry in
            guard entry.value.trimmed != "3" else { return }
            parser.error("electionAlg=\(entry.value.trimmed): only 3 exists", entry)
        },
        ConfigurationKey("peerType", .file) { $0.readPeerType($1) },
        ConfigurationKey("snapshotSizeFactor") { $0.readSnapshotSizeFactor($1) },
        ConfigurationKey("oraclePath", .fileOrProperty) {
            $0.warn(
                "oraclePath has no effect: with it, one of two servers could continue alone and "
                    + "lose acknowledged writes. Add a third server, so that one may fail", $1)
        },
    ]

    /// The port for clients, and their sessions.
    static let ofClients: [ConfigurationKey] = [
        .text("clientPortAddress", \.clientPortAddress, .file),
        .number("clientPort", .ports, .file) { $0.clientPort = UInt16(truncatingIfNeeded: $1) },
        .number("clientPortListenBacklog", .fromMinusOne, .file) {
            $0.listenBacklog = Int32(truncatingIfNeeded: $1)
        },
        .number("minSessionTimeout", .fromMinusOne, .file) {
            $0.sessionTimeoutMin = Int32(truncatingIfNeeded: $1)
        },
        .number("maxSessionTimeout", .fromMinusOne, .file) {
            $0.sessionTimeoutMax = Int32(truncatingIfNeeded: $1)
        },
        .number("maxClientCnxns", .fromMinusOne, .file) { $0.connectionsPerAddressMax = Int($1) },
        .javaNumber("maxCnxns", .fromMinusOne) { $0.connectionsMax = Int($1) },
        .javaNumber("globalOutstandingLimit", .fromOne) { $0.outstandingRequestsMax = Int($1) },
        // No transaction is that large, and the sum of both limits must fit into 32 bits.
        .javaNumber("jute.maxbuffer", .fromOne, .bareProperty) {
            $0.requestSizeMax = min(Int($1), Int(Int32.max / 4))
        },
        .javaNumber("jute.maxbuffer.extrasize", .fromZero) {
            $0.requestSizeExtra = min(Int($1), Int(Int32.max / 4))
        },
        .flag("localSessionsEnabled", \.localSessionsEnabled, .file),
        .flag("localSessionsUpgradingEnabled", \.localSessionsUpgradingEnabled, .file),
        ConfigurationKey("4lw.commands.whitelist") { $0.readFourLetterWords($1) },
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
