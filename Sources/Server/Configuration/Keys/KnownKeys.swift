import AviaryRecords
package import Formats

/// The known keys of zoo.cfg, for warnings about all others.
///
/// Apache ZooKeeper accepts every key: an unknown one becomes a property of the process, and a
/// typing error is never noticed.
package enum KnownKeys {
    /// The keys that this server reads.
    static let read = Set(ConfigurationKey.all.keys)

    /// Keys for parts of Apache ZooKeeper that do not exist here: a JVM, its pools and caches, and
    /// options with a fixed choice.
    static let withoutCounterpart: Set<String> = [
        "connectionFreezeTime", "connectionDropIncrease", "connectionDropDecrease",
        "connectionDecreaseRatio", "requestThrottleStallTime", "requestThrottleDropStale",
        "requestStaleLatencyCheck", "requestStaleConnectionCheck",
        "admin.httpVersion", "serverCnxnFactory", "fips-mode",
        "emulate353TTLNodes", "maxResponseCacheSize", "maxGetChildrenResponseCacheSize",
        "leaderConnectDelayDuringRetryMs",
        "watchManagerName", "watcherCleanThreadsNum", "watcherCleanThreshold",
        "watcherCleanIntervalInSeconds", "maxInProcessingDeadWatchers", "bitHashCacheSize",
        "audit.impl.class", "intBufferStartingSizeBytes", "netty.advancedFlowControl.enabled",
        "learner.asyncSending", "learner.closeSocketAsync", "leader.closeSocketAsync",
        "forward_learner_requests_to_commit_processor_disabled",
        "follower.skipLearnerRequestToNextProcessor", "quorum.cnxn.threads.size",
        "ssl.context.supplier.class", "ssl.sslProvider", "ssl.quorum.context.supplier.class",
        "ssl.quorum.sslProvider", "ssl.authProvider", "enableEagerACLCheck",
        "leader.ackLoggingFrequency", "letAnySaslUserDoX", "jmx.log4j.disable",
        "metricsProvider.numWorkerThreads", "metricsProvider.maxQueueSize",
        "metricsProvider.workerShutdownTimeoutMs",
        "metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds",
        "kinit", "request_throttler.shutdownTimeout",
        "nio.numSelectorThreads", "nio.numWorkerThreads", "nio.directBufferBytes",
        "nio.shutdownTimeout", "observerMaster.sizeLimit", "controllerPort",
        "electionPortBindRetry", "flushDelay", "maxWriteQueuePollTime", "maxBatchSize",
        "observer.election.DelayMs",
        "requireKerberosConfig", "jaasLoginRenew", "test.allowDiscontinuousProposals",
        "testingonly.initialZxid", "server.realm", "server.principal",
    ]

    /// Keys that turn off features of Apache ZooKeeper.
    ///
    /// These features are always on here.
    static let alwaysOn: Set<String> = [
        "closeSessionTxn.enabled", "leader.nodelay", "follower.nodelay", "clientTcpKeepAlive",
        "tcpKeepAlive", "serializeLastProcessedZxid.enabled",
    ]

    /// The beginnings of keys that belong to a family.
    static let families = [
        "server.", "group.", "weight.", "ssl.", "quorum.", "metricsProvider.", "authProvider.",
        "jvm.pause.", "commitProcessor.", "netty.", "nio.", "sasl.", "kerberos.", "superUser",
        "X509AuthenticationProvider.", "SASLAuthenticationProvider.", "pathStats.",
        "messageTracker.", "connection_throttle_", "request_", "learner.", "leader.",
        "IPAuthenticationProvider.", "zookeeper.",
    ]

    /// Whether any ZooKeeper server uses the key.
    package static func isKnown(_ key: String) -> Bool {
        read.contains(key) || withoutCounterpart.contains(key)
            || alwaysOn.contains(key)
            || families.contains { key.hasPrefix($0) }
    }

    /// Whether Apache ZooKeeper turns the key into a property of its process.
    package static func isPassedOn(_ key: String) -> Bool {
        let traits = ConfigurationKey.all[key]?.traits ?? []
        if traits.contains(.file) || traits.contains(.fileOrProperty) { return false }
        return !["quorum.", "metricsProvider.", "multiAddress.", "jvm.pause."]
            .contains { key.hasPrefix($0) }
    }

    /// Families without any supported key.
    private static let familiesWithoutCounterpart = [
        "commitProcessor.", "jvm.pause.", "kerberos.", "jmx.",
        "connection_throttle_", "request_", "pathStats.", "metricsProvider.ssl.",
    ]

    /// Returns why a known key has no effect; nil if the key is unknown.
    ///
    /// Ask only about keys that no reader has accepted, because some families also contain
    /// supported keys.
    static func reasonForNoEffect(_ key: String) -> String? {
        if withoutCounterpart.contains(key)
            || familiesWithoutCounterpart.contains(where: { key.hasPrefix($0) })
        {
            return "have no counterpart here and no effect"
        }
        if alwaysOn.contains(key) { return "are always on here and have no effect" }
        if !read.contains(key), families.contains(where: { key.hasPrefix($0) }) {
            return "are not known here and have no effect"
        }
        return nil
    }

    /// Returns the most similar known key; nil if none is similar enough.
    package static func nearest(to key: String) -> String? {
        NearestWord.of(key, in: names)
    }

    private static let names = read.union(withoutCounterpart).union(alwaysOn).union(
        SecurityKeys.ofTLS)

    /// All keys, for the manual and for editors.
    package static var json: JSONValue {
        let rows = ConfigurationKey.topics.flatMap { topic, keys in
            keys.map {
                JSONValue.fields([
                    "name": .string($0.name), "topic": .string(topic),
                    "values": JSONValue($0.values), "live": .bool(LiveKeys.contains($0.name)),
                    "default": JSONValue($0.standard), "meaning": .string($0.meaning),
                ])
            }
        }
        return .fields([
            "keys": .list(rows),
            "withoutEffect": .list(withoutCounterpart.sorted().map(JSONValue.string)),
            "alwaysOn": .list(alwaysOn.sorted().map(JSONValue.string)),
        ])
    }
}
