import AviaryJute
import AviaryRecords
import CChecksum
import Configuration
import Quorum
import ServerCore

// Converts the configuration files to the settings of a replica.

extension RunningServer {
    func settings() -> ReplicaSettings {
        let configuration = present.configuration
        let isAlone = configuration.isStandalone
        var settings = ReplicaSettings(
            server: files.server, quorum: isAlone ? nil : quorumSettings(),
            membership: isAlone ? Membership(version: 0, members: []) : files.membership)
        settings.keys = configuration
        settings.lastSeenMembership = isAlone ? nil : files.proposedMembership
        settings.recordsClients = configuration.recordsClients
        settings.tracing.slowMilliseconds = configuration.slowRequestMilliseconds
        settings.tracing.exportsSpans = configuration.spanCollector != nil
        settings.tracing.warnsAhead = true
        settings.outputMaxOfAll = memory.share(8, most: settings.outputMaxOfAll)
        settings.shares = ShareSettings()
        settings.shares.wideWindow = memory.share(128, most: settings.shares.wideWindow)
        (settings.memory, settings.limitsTree) = (memory, configuration.memoryLimit != 0)
        settings.access = AccessSettings(configuration.access, users: present.logins)
        settings.access.acceptsKerberos = files.kerberos.clients != nil
        if clientTLS != nil { settings.access.providers.insert(.x509) }
        if let words = configuration.fourLetterWords {
            settings.fourLetterWords = FourLetterWords.Whitelist(words)
        }
        settings.tickCount = tick_count
        settings.description = description()
        return settings
    }

    private func quorumSettings() -> QuorumSettings {
        let configuration = present.configuration
        var settings = QuorumSettings(
            myID: files.server, tickTime: Int64(configuration.tickTime),
            initLimit: Int64(configuration.initLimit), syncLimit: Int64(configuration.syncLimit),
            connectTimeout: Int64(configuration.connectTimeout),
            reconfigEnabled: configuration.reconfigEnabled,
            packetSizeMax: configuration.packetSizeMax,
            committedLogCountMax: configuration.committedLogCountMax,
            committedLogSizeMax: memory.recent)
        settings.snapshotPartSize = 32 << 10
        settings.pendingSizeMax = memory.pendingHistory
        settings.memoryLimit = configuration.memoryLimit == 0 ? nil : memory.limit
        settings.ensemble = configuration.ensemble.map { ByteString($0) }
        settings.founding = identity?.founding
        settings.verifiesPeers = configuration.verifiesPeers
        settings.token = UInt64.random(in: .min ... .max)
        settings.greetsWithAllAddresses = configuration.severalAddressesEnabled
        settings.snapshotSizeFactor = configuration.snapshotSizeFactor
        settings.observerMasterPort = configuration.observerMasterPort
        settings.observerReconnectDelay = configuration.observerReconnectDelay
        settings.observersKeepLog = configuration.observersKeepLog
        settings.resolvesExtendedWrites = configuration.hasKeeperExtensions
        settings.logsSessionMoves = configuration.keepsConnections
        settings.apply(configuration.quorumLimits)
        return settings
    }

    private func description() -> ServerDescription {
        var description = ServerDescription()
        description.version = AviaryVersion.serverLine
        let configuration = files.configuration
        description.secureClientPort = configuration.secureClientPort.map { Int32($0) } ?? -1
        if let port = files.plainPort { description.clientPort = Int32(port) }
        description.reportsLearners = configuration.ensemble != nil
        description.reportsPlainClients = configuration.plainClients == .report
        description.clientPortListenBacklog = files.configuration.listenBacklog
        description.dataDirectory = directories.snapshots
        description.logDirectory = directories.logs
        description.environment = ServerProcess.environment()
        description.initialText = PropertiesFile.text(
            FileText.decode(files.text), hiding: RunningServer.isSecret)
        description.properties = properties()
        description.user = ServerProcess.user
        description.processFigures = { ServerProcess.figures() }
        return description
    }

    /// Returns the properties of the process in Apache ZooKeeper: the keys of zoo.cfg that it does
    /// not read itself.
    private func properties() -> [(key: String, value: String)] {
        let facts = ["user.name", "user.home", "user.dir", "os.name", "os.arch", "os.version"]
        let process = ServerProcess.environment().filter { facts.contains($0.key) }
        let keys = present.configuration.entries.filter { KnownKeys.isPassedOn($0.key) }.map {
            let isFull = $0.key.hasPrefix("zookeeper.")
            let value = RunningServer.isSecret($0.key) ? "***" : $0.value
            return (key: isFull ? $0.key : "zookeeper.\($0.key)", value: value)
        }
        return process + keys
    }

    static func isSecret(_ key: String) -> Bool {
        let key = key.lowercased()
        return key.hasSuffix("password") || key.hasSuffix("superdigest")
    }

    /// Writes a line about the server itself to the audit log.
    func audit(_ operation: String, _ result: String) {
        guard present.configuration.isAudited else { return }
        serverLog.write(
            .info,
            "audit: user=\(ServerProcess.user)\toperation=\(operation)\tresult=\(result)")
    }
}

extension QuorumSettings {
    /// Applies the limits that the file sets.
    ///
    /// All others keep their values.
    fileprivate mutating func apply(_ limits: QuorumLimits) {
        if let ticks = limits.leaderTicks { leaderPatience = ticks * tickTime }
        epochPatience = limits.epochPatience
        greetingTimeout = limits.greetingTimeout
        leaderTimeout = limits.leaderTimeout
        serverCount = limits.serverCount
        firstStartNeedsAll = limits.firstStartNeedsAll
        let least = limits.resendDelayMin ?? resendDelay.lowerBound
        resendDelay = least...max(least, limits.resendDelayMax ?? resendDelay.upperBound)
        if let count = limits.snapshotSynchronizationsMax {
            snapshotSynchronizationsMax = Int(count)
        }
        if let count = limits.differenceSynchronizationsMax {
            differenceSynchronizationsMax = Int(count)
        }
        sendsSnapshotsOnly = limits.sendsSnapshotsOnly
        addressPatience = limits.checksReachability ? limits.reachabilityPatience : nil
        trackedPacketsMax = limits.tracksPackets ? limits.trackedPacketsMax : 0
    }
}
