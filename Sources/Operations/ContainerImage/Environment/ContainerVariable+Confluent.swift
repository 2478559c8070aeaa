// The variables of Confluent's image: all that its template for zookeeper.properties reads.

extension ContainerVariable {
    static let confluent: [(String, Meaning)] =
        [
            ("ZOOKEEPER_SERVER_ID", .identity), ("ZOOKEEPER_SERVERS", .numberedServers),
            ("ZOOKEEPER_GROUPS", .numbered("group")), ("ZOOKEEPER_WEIGHTS", .numbered("weight")),
            ("KAFKA_HEAP_OPTS", .withoutEffect(noJava)), ("KAFKA_JMX_PORT", .withoutEffect(noJava)),
            ("KAFKA_JMX_HOSTNAME", .withoutEffect(noJava)),
            ("KAFKA_JMX_OPTS", .withoutEffect(noJava)),
            ("ZOOKEEPER_LOG4J_ROOT_LOGLEVEL", .logLevel),
            ("ZOOKEEPER_LOG4J_LOGGERS", .withoutEffect(noLogSetting)),
            // The check of a Kafka container that waits for ZooKeeper uses this variable.
            ("ZOOKEEPER_SASL_ENABLED", .accepted),
        ] + keys.map { ("ZOOKEEPER_" + $0, .key($1)) }
        + flags.map { ("ZOOKEEPER_" + $0, .flag($1)) }

    private static let keys: [(String, String)] =
        [
            ("CLIENT_PORT", "clientPort"), ("CLIENT_PORT_ADDRESS", "clientPortAddress"),
            ("TICK_TIME", "tickTime"), ("INIT_LIMIT", "initLimit"), ("SYNC_LIMIT", "syncLimit"),
            ("MAX_CLIENT_CNXNS", "maxClientCnxns"), ("MIN_SESSION_TIMEOUT", "minSessionTimeout"),
            ("MAX_SESSION_TIMEOUT", "maxSessionTimeout"),
            ("AUTOPURGE_PURGE_INTERVAL", "autopurge.purgeInterval"),
            ("AUTOPURGE_SNAP_RETAIN_COUNT", "autopurge.snapRetainCount"),
            ("4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist"), ("SNAP_COUNT", "snapCount"),
            ("PRE_ALLOC_SIZE", "preAllocSize"), ("TRACE_FILE", "traceFile"),
            ("GLOBAL_OUTSTANDING_LIMIT", "globalOutstandingLimit"),
            ("FSYNC_WARNING_THRESHOLDMS", "fsync.warningthresholdms"),
            ("ELECTION_ALG", "electionAlg"), ("ELECTION_PORT_BIND_RETRY", "electionPortBindRetry"),
            ("CNX_TIMEOUT", "cnxTimeout"), ("FORCE_SYNC", "forceSync"), ("SKIP_ACL", "skipACL"),
            ("LEADER_SERVES", "leaderServes"), ("JUTE_MAX_BUFFER", "jute.maxbuffer"),
            ("ADMIN_SERVER_PORT", "admin.serverPort"),
            ("ADMIN_SERVER_ADDRESS", "admin.serverAddress"),
            ("ADMIN_IDLE_TIMEOUT", "admin.idleTimeout"), ("ADMIN_COMMAND_URL", "admin.commandURL"),
            ("SERVER_CNXN_FACTORY", "serverCnxnFactory"),
            ("SERVER_CNXN_SOCKET", "serverCnxnSocket"),
            ("CLIENT_CNXN_SOCKET", "clientCnxnSocket"),
            ("AUTH_PROVIDER_X509", "authProvider.x509"),
            ("AUTH_PROVIDER_SASL", "authProvider.sasl"),
            ("X509_AUTHENTICATION_PROVIDER_SUPER_USER", "X509AuthenticationProvider.superUser"),
            ("SECURE_CLIENT_PORT", "secureClientPort"), ("SSL_AUTH_PROVIDER", "ssl.authProvider"),
        ] + tls("SSL_", "ssl.") + tls("SSL_QUORUM_", "ssl.quorum.")

    private static let flags: [(String, String)] = [
        ("SNAPSHOT_TRUST_EMPTY", "snapshot.trust.empty"), ("SYNC_ENABLED", "syncEnabled"),
        ("STANDALONE_ENABLED", "standaloneEnabled"), ("RECONFIG_ENABLED", "reconfigEnabled"),
        ("QUORUM_LISTEN_ON_ALL_IPS", "quorumListenOnAllIPs"),
        ("ADMIN_ENABLE_SERVER", "admin.enableServer"),
        ("CLIENT_PORT_UNIFICATION", "client.portUnification"), ("SSL_QUORUM", "sslQuorum"),
        ("SSL_HOSTNAME_VERIFICATION", "ssl.hostnameVerification"), ("SSL_CRL", "ssl.crl"),
        ("SSL_QUORUM_HOSTNAME_VERIFICATION", "ssl.quorum.hostnameVerification"),
        ("SSL_QUORUM_CRL", "ssl.quorum.crl"),
        // Confluent's template spells it OCPS. People also write the correct OCSP.
        ("SSL_OCPS", "ssl.ocsp"), ("SSL_OCSP", "ssl.ocsp"),
        ("SSL_QUORUM_OCPS", "ssl.quorum.ocsp"), ("SSL_QUORUM_OCSP", "ssl.quorum.ocsp"),
    ]

    /// Returns the TLS variables that clients' and servers' connections have in common.
    private static func tls(_ prefix: String, _ family: String) -> [(String, String)] {
        [
            ("CLIENT_AUTH", "clientAuth"), ("KEYSTORE_LOCATION", "keyStore.location"),
            ("KEYSTORE_PASSWORD", "keyStore.password"), ("KEYSTORE_TYPE", "keyStore.type"),
            ("TRUSTSTORE_LOCATION", "trustStore.location"),
            ("TRUSTSTORE_PASSWORD", "trustStore.password"), ("TRUSTSTORE_TYPE", "trustStore.type"),
            ("ENABLED_PROTOCOLS", "enabledProtocols"), ("CIPHER_SUITES", "ciphersuites"),
            ("CONTEXT_SUPPLIER_CLASS", "context.supplier.class"),
            ("HANDSHAKE_DETECTION_TIMEOUT_MILLIS", "handshakeDetectionTimeoutMillis"),
        ].map { (prefix + $0.0, family + $0.1) }
    }
}
