// The environment variables that a container reads: all those of the official image, and those of
// other images that users come from.

/// One environment variable.
struct ContainerVariable {
    /// The meaning of the variable's value.
    enum Meaning: Equatable {
        /// The value of a key in zoo.cfg.
        case key(String)
        /// Yes or no for a key in zoo.cfg, in any usual spelling.
        case flag(String)
        /// The id of this server.
        case identity
        /// The servers, in the format of the official image or of Bitnami's.
        case servers
        /// The servers, numbered by position.
        case numberedServers
        /// `group.N` or `weight.N`, numbered by position.
        case numbered(String)
        /// Lines of zoo.cfg, one a word.
        case lines
        /// Options for a Java machine.
        ///
        /// The server itself reads those that set a property.
        case javaOptions
        /// The client port, unless the list of servers has one.
        case clientPort
        /// Whether to serve clients with TLS.
        ///
        /// Another variable has the port.
        case clientTLS
        /// Whether to serve metrics.
        case metrics
        /// A folder, a file or a login; the planner reads this variable.
        case place
        /// The lowest level to log, perhaps followed by appenders.
        case logLevel
        /// The format of the log: json, or text for people.
        case logFormat
        /// A variable that other subcommands read, or that is fine with any value.
        case accepted
        /// A variable without an effect; the text gives the reason.
        case withoutEffect(String)
        /// A protection that this server does not have.
        ///
        /// The start fails if it is on.
        case protection(String)
    }

    var name: String
    var meaning: Meaning

    /// All variables with a fixed name, in the order in which they are applied.
    static let all: [ContainerVariable] = (own + official + bitnami + confluent + older).map {
        ContainerVariable(name: $0.0, meaning: $0.1)
    }

    /// The variables by name.
    static let byName: [String: ContainerVariable] = Dictionary(
        all.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })

    /// The variables of Aviary, and those with Java options in the order of ZooKeeper's scripts.
    ///
    /// If two options set the same property, the last one counts.
    private static let own: [(String, Meaning)] = [
        ("KAFKA_OPTS", .javaOptions), ("SERVER_JVMFLAGS", .javaOptions), ("JVMFLAGS", .javaOptions),
        ("AVIARY_SPEC", .place), ("AVIARY_JOIN", .place), ("AVIARY_HOME", .accepted),
        ("AVIARY_LISTEN_FDS", .accepted), ("AVIARY_CREDENTIAL", .accepted),
        ("AVIARY_STATEFUL_SET", .place), ("AVIARY_POD_ADDRESS", .accepted),
        ("AVIARY_POD_SETTINGS", .accepted), ("AVIARY_SHARED_DIR", .accepted),
        ("AVIARY_TEMPORARY_VOLUMES", .accepted), ("AVIARY_SECRET", .place),
        ("AVIARY_POD_TLS", .place),
        ("AVIARY_POD_TLS_NAMES", .accepted),
        ("AVIARY_POD_TLS_SECONDS", .accepted),
        ("AVIARY_CLIENT_CONFIGURATION", .accepted),
        ("AVIARY_LOG_FILE", .accepted),
        ("AVIARY_CORES", .accepted),
        ("AVIARY_LOG_LEVEL", .logLevel), ("AVIARY_LOG_FORMAT", .logFormat),
    ]

    static let noJava = "there is no Java machine"
    static let noLogSetting = "the log goes to standard output"

    static let official: [(String, Meaning)] = [
        ("ZOO_CONF_DIR", .place), ("ZOOCFGDIR", .place), ("ZOOCFG", .place),
        ("ZOO_DATA_DIR", .place), ("ZOO_DATA_LOG_DIR", .place),
        ("ZOO_TICK_TIME", .key("tickTime")), ("ZOO_INIT_LIMIT", .key("initLimit")),
        ("ZOO_SYNC_LIMIT", .key("syncLimit")),
        ("ZOO_AUTOPURGE_SNAPRETAINCOUNT", .key("autopurge.snapRetainCount")),
        ("ZOO_AUTOPURGE_PURGEINTERVAL", .key("autopurge.purgeInterval")),
        ("ZOO_MAX_CLIENT_CNXNS", .key("maxClientCnxns")),
        ("ZOO_STANDALONE_ENABLED", .flag("standaloneEnabled")),
        ("ZOO_ADMINSERVER_ENABLED", .flag("admin.enableServer")),
        ("ZOO_SERVERS", .servers), ("ZOO_MY_ID", .identity),
        ("ZOO_4LW_COMMANDS_WHITELIST", .key("4lw.commands.whitelist")),
        ("CLIENT_JVMFLAGS", .withoutEffect(noJava)),
        ("ZK_SERVER_HEAP", .withoutEffect(noJava)), ("ZK_CLIENT_HEAP", .withoutEffect(noJava)),
        ("ZOO_LOG_DIR", .withoutEffect(noLogSetting)),
        ("ZOO_LOG_FILE", .withoutEffect(noLogSetting)),
        ("ZOO_LOG4J_PROP", .logLevel),
        // The server itself reads this variable.
        ("ZOO_DATADIR_AUTOCREATE_DISABLE", .accepted),
        // 'zkServer.sh start' reads this variable.
        ("ZOOPIDFILE", .accepted),
    ]

    private static let noShellLogin = "a server does not log in as a client"

    private static let bitnami: [(String, Meaning)] = [
        ("ZOO_SERVER_ID", .identity), ("ZOO_PORT_NUMBER", .key("clientPort")),
        ("ZOO_PEER_TYPE", .key("peerType")), ("ZOO_MAX_CNXNS", .key("maxCnxns")),
        ("ZOO_AUTOPURGE_INTERVAL", .key("autopurge.purgeInterval")),
        ("ZOO_AUTOPURGE_RETAIN_COUNT", .key("autopurge.snapRetainCount")),
        ("ZOO_MAX_SESSION_TIMEOUT", .key("maxSessionTimeout")),
        ("ZOO_MIN_SESSION_TIMEOUT", .key("minSessionTimeout")),
        ("ZOO_PRE_ALLOC_SIZE", .key("preAllocSize")), ("ZOO_SNAPCOUNT", .key("snapCount")),
        ("ZOO_RECONFIG_ENABLED", .flag("reconfigEnabled")),
        ("ZOO_LISTEN_ALLIPS_ENABLED", .flag("quorumListenOnAllIPs")),
        ("ZOO_ENABLE_ADMIN_SERVER", .flag("admin.enableServer")),
        ("ZOO_ADMIN_SERVER_ADDRESS", .key("admin.serverAddress")),
        ("ZOO_ADMIN_SERVER_PORT_NUMBER", .key("admin.serverPort")),
        ("ZOO_ENABLE_PROMETHEUS_METRICS", .metrics),
        ("ZOO_PROMETHEUS_METRICS_PORT_NUMBER", .key("metricsProvider.httpPort")),
        ("ZOO_LOG_LEVEL", .logLevel), ("ZOO_HEAP_SIZE", .withoutEffect(noJava)),
        ("ZOO_FIPS_MODE", .withoutEffect(noJava)), ("ZOO_HC_TIMEOUT", .accepted),
        ("ALLOW_ANONYMOUS_LOGIN", .place), ("BITNAMI_DEBUG", .accepted),
        ("ZOO_ENABLE_AUTH", .place), ("ZOO_ENABLE_QUORUM_AUTH", .place),
        ("ZOO_TLS_CLIENT_ENABLE", .clientTLS),
        ("ZOO_TLS_CLIENT_AUTH", .key("ssl.clientAuth")),
        ("ZOO_TLS_CLIENT_KEYSTORE_FILE", .key("ssl.keyStore.location")),
        ("ZOO_TLS_CLIENT_KEYSTORE_TYPE", .key("ssl.keyStore.type")),
        ("ZOO_TLS_CLIENT_KEYSTORE_PASSWORD", .key("ssl.keyStore.password")),
        ("ZOO_TLS_CLIENT_TRUSTSTORE_FILE", .key("ssl.trustStore.location")),
        ("ZOO_TLS_CLIENT_TRUSTSTORE_TYPE", .key("ssl.trustStore.type")),
        ("ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD", .key("ssl.trustStore.password")),
        ("ZOO_TLS_QUORUM_ENABLE", .flag("sslQuorum")),
        ("ZOO_TLS_QUORUM_CLIENT_AUTH", .key("ssl.quorum.clientAuth")),
        ("ZOO_TLS_QUORUM_KEYSTORE_FILE", .key("ssl.quorum.keyStore.location")),
        ("ZOO_TLS_QUORUM_KEYSTORE_TYPE", .key("ssl.quorum.keyStore.type")),
        ("ZOO_TLS_QUORUM_KEYSTORE_PASSWORD", .key("ssl.quorum.keyStore.password")),
        ("ZOO_TLS_QUORUM_TRUSTSTORE_FILE", .key("ssl.quorum.trustStore.location")),
        ("ZOO_TLS_QUORUM_TRUSTSTORE_TYPE", .key("ssl.quorum.trustStore.type")),
        ("ZOO_TLS_QUORUM_TRUSTSTORE_PASSWORD", .key("ssl.quorum.trustStore.password")),
        ("ZOO_CLIENT_USER", .withoutEffect(noShellLogin)),
        ("ZOO_CLIENT_PASSWORD", .withoutEffect(noShellLogin)),
        ("ZOO_SERVER_USERS", .place),
        ("ZOO_SERVER_PASSWORDS", .place),
        ("ZOO_QUORUM_LEARNER_USER", .place),
        ("ZOO_QUORUM_LEARNER_PASSWORD", .place),
        ("ZOO_QUORUM_SERVER_USERS", .place),
        ("ZOO_QUORUM_SERVER_PASSWORDS", .place),
        ("ZOO_TLS_PORT_NUMBER", .accepted),
    ]

    /// The variables from older guides, and from the official image up to 3.4.
    ///
    /// The variable that can set any key is last, so that it overrides all others.
    private static let older: [(String, Meaning)] = [
        ("ZOOKEEPER_ID", .identity), ("SERVER_ID", .identity),
        ("ZOOKEEPER_CLIENT_CNXNS", .key("maxClientCnxns")), ("ZOO_PORT", .clientPort),
        ("ZOO_USER", .withoutEffect("the server runs as the container's user")),
        ("ZOO_CFG_EXTRA", .lines),
    ]
}
