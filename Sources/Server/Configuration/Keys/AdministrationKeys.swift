import AviaryRecords

// The keys for the HTTP ports: the AdminServer and the endpoint for Prometheus.

/// The settings of zoo.cfg for the AdminServer.
package struct AdminConfiguration: Equatable, Sendable {
    /// Whether the AdminServer runs (`admin.enableServer`).
    package var isEnabled = true
    /// The address where it listens; nil is all addresses (`admin.serverAddress`).
    package var address: String?
    /// The port (`admin.serverPort`).
    package var port: UInt16 = 8080
    /// The beginning of the paths of all commands (`admin.commandURL`).
    package var commandURL = "/commands"
    /// The milliseconds after which an idle connection is closed (`admin.idleTimeout`).
    package var idleTimeout: Int64 = 30_000
    /// The least milliseconds between two snapshots, and between two restores
    /// (`admin.rateLimiterIntervalInMS`).
    package var rateLimitMilliseconds: Int64 = 300_000
    /// Whether clients may take snapshots (`admin.snapshot.enabled`).
    package var isSnapshotEnabled = true
    /// Whether clients may restore snapshots (`admin.restore.enabled`).
    package var isRestoreEnabled = true
    /// Whether the client's address comes from the header `X-Forwarded-For` of a proxy
    /// (`IPAuthenticationProvider.usexforwardedfor`).
    package var trustsForwardedFor = false
    /// Whether the port accepts both plain connections and TLS (`admin.portUnification`).
    package var isUnified = false
    /// Whether the port accepts only TLS (`admin.forceHttps`).
    package var needsTLS = false
    /// Whether clients must show a certificate (`admin.needClientAuth`).
    package var needsClientCertificate = false
    /// Whether the ACL of `/` names administrators also on a secured server (`aviary.adminByRootACL`).
    package var trustsRootACL = false

    package init() {}
}

/// The settings of zoo.cfg for the Prometheus endpoint.
package struct MetricsConfiguration: Equatable, Sendable {
    /// Whether the endpoint exists.
    ///
    /// It does if `metricsProvider.className` names the class for Prometheus.
    package var isEnabled = false
    /// The address where it listens; nil is all addresses (`metricsProvider.httpHost`).
    package var address: String?
    /// The port (`metricsProvider.httpPort`).
    package var port: UInt16 { namedPort ?? 7000 }
    /// The value of `metricsProvider.httpPort`; nil without that key.
    var namedPort: UInt16?
    /// The port with TLS; nil if there is none (`metricsProvider.httpsPort`).
    ///
    /// If it is the same as the other one, that port accepts both.
    package var securePort: UInt16?
    /// Its keys and certificates (`metricsProvider.ssl.…`).
    package var tls = TLSSettings()
    /// Whether callers must show a certificate (`metricsProvider.ssl.need.client.auth`).
    package var needsCertificate = true
    /// Whether they are asked for one otherwise (`metricsProvider.ssl.want.client.auth`).
    package var wantsCertificate = true
    /// Whether the metrics include figures of the process, some with the names of a JVM
    /// (`metricsProvider.exportJvmInfo`).
    package var exportsProcess = true
    /// The port with the names of the JMX exporter; nil if there is none (`aviary.jmxExporter`).
    package var jmxExporter: JMXExporter?

    /// Whether a port accepts plain connections.
    package var hasPlainPort: Bool { isEnabled && (securePort == nil || namedPort != nil) }

    package init() {}
}

extension ConfigurationKey {
    /// The HTTP ports, and what is recorded about clients.
    static let ofAdministration: [ConfigurationKey] = [
        .lenientFlag("admin.enableServer", \.admin.isEnabled),
        .text("admin.serverAddress", \.admin.address),
        .javaNumber("admin.serverPort", .ports) {
            $0.admin.port = UInt16(truncatingIfNeeded: $1)
        },
        ConfigurationKey("admin.commandURL") { $0.readCommandURL($1.value.trimmed, $1) },
        .javaNumber("admin.idleTimeout", .fromZero) { $0.admin.idleTimeout = $1 },
        .number("admin.rateLimiterIntervalInMS", .fromZero) { $0.admin.rateLimitMilliseconds = $1 },
        .lenientFlag("admin.snapshot.enabled", \.admin.isSnapshotEnabled),
        .lenientFlag("admin.restore.enabled", \.admin.isRestoreEnabled),
        .lenientFlag("admin.portUnification", \.admin.isUnified),
        .lenientFlag("admin.forceHttps", \.admin.needsTLS),
        .lenientFlag("admin.needClientAuth", \.admin.needsClientCertificate),
        .flag(AdminConfiguration.rootACLKey, \.admin.trustsRootACL),
        .lenientFlag(
            "IPAuthenticationProvider.usexforwardedfor", \.admin.trustsForwardedFor),
        .lenientFlag("audit.enable", \.isAudited),
        .flag("aviary.recordClients", \.recordsClients),
        .flag("aviary.keeperExtensions", \.hasKeeperExtensions),
        .text("aviary.zone", \.zone),
        ConfigurationKey(AdvertisedAddresses.key) { $0.readAdvertised($1.value.trimmed, $1) },
        .number("aviary.ioThreads", 0...64) { $0.ioThreadCount = Int($1) },
        .number("aviary.slowRequestMs", .fromZero) { $0.slowRequestMilliseconds = $1 },
        ConfigurationKey("aviary.otlpEndpoint") { $0.readCollector($1.value.trimmed, $1) },
        ConfigurationKey("metricsProvider.className") { $0.readProvider($1.value.trimmed, $1) },
        ConfigurationKey("aviary.jmxExporter") { $0.readJMXExporter($1.value.trimmed, $1) },
        .text("metricsProvider.httpHost", \.metrics.address),
        .number("metricsProvider.httpPort", .ports) {
            $0.metrics.namedPort = UInt16(truncatingIfNeeded: $1)
        },
        .number("metricsProvider.httpsPort", -1...65535) {
            $0.metrics.securePort = UInt16(exactly: $1)
        },
        .lenientFlag("metricsProvider.ssl.need.client.auth", \.metrics.needsCertificate),
        .lenientFlag("metricsProvider.ssl.want.client.auth", \.metrics.wantsCertificate),
        .lenientFlag("metricsProvider.exportJvmInfo", \.metrics.exportsProcess),
    ]
}

extension ServerConfigurationParser {
    /// Reads a flag as Java does: every value except `true` is false.
    ///
    /// Warns about values other than `true` and `false`.
    mutating func lenientFlag(_ value: String, _ entry: PropertiesFile.Entry) -> Bool {
        let lowercase = value.lowercased()
        if lowercase != "true", lowercase != "false" {
            warn("\(entry.key)=\(value) means false: write true or false", entry)
        }
        return lowercase == "true"
    }

    fileprivate mutating func readCommandURL(_ value: String, _ entry: PropertiesFile.Entry) {
        guard value.hasPrefix("/"), value != "/" else {
            return error("admin.commandURL=\(value): a path is needed, such as /commands", entry)
        }
        configuration.admin.commandURL = value.hasSuffix("/") ? String(value.dropLast()) : value
    }

    fileprivate mutating func readAdvertised(_ value: String, _ entry: PropertiesFile.Entry) {
        guard let choice = AdvertisedAddresses(rawValue: value.lowercased()) else {
            return error("\(entry.key)=\(value): it must be auto, always or never", entry)
        }
        configuration.advertisedAddresses = choice
    }

    fileprivate mutating func readCollector(_ value: String, _ entry: PropertiesFile.Entry) {
        guard let address = HTTPAddress(value) else {
            return error(
                "aviary.otlpEndpoint=\(value): the URL of a collector is needed, such as "
                    + "http://collector:4318", entry)
        }
        configuration.spanCollector = address
    }

    fileprivate mutating func readProvider(_ value: String, _ entry: PropertiesFile.Entry) {
        if value.hasSuffix(".PrometheusMetricsProvider") {
            configuration.metrics.isEnabled = true
        } else if !value.hasSuffix(".DefaultMetricsProvider")
            && !value.hasSuffix(".NullMetricsProvider")
        {
            let message =
                "\(entry.key)=\(value): classes cannot be loaded. Remove the line (mntr has the "
                + "metrics), or write "
                + "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
            // Apache ZooKeeper does not start either if the class is missing.
            if isStart { error(message, entry) } else { warn(message, entry) }
        }
    }
}
