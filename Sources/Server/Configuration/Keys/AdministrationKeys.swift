import AviaryRecords

// The keys for the HTTP ports: the AdminServer and the endpoint for Prometheus.

/// The settings of zoo.cfg for the AdminServer.
package struct AdminConfiguration: Equatable, Sendable {
    package var isEnabled = true
    package var address: String?
    package var port: UInt16 = 8080
    package var commandURL = "/commands"
    package var idleTimeout: Int64 = 30_000
    package var rateLimitMilliseconds: Int64 = 300_000
    package var isSnapshotEnabled = true
    package var isRestoreEnabled = true
    package var trustsForwardedFor = false
    package var isUnified = false
    package var needsTLS = false
    package var needsClientCertificate = false
    package var trustsRootACL = false

    package init() {}
}

/// The settings of zoo.cfg for the Prometheus endpoint.
package struct MetricsConfiguration: Equatable, Sendable {
    package var isEnabled = false
    package var address: String?
    /// The port (`metricsProvider.httpPort`).
    package var port: UInt16 { namedPort ?? 7000 }
    var namedPort: UInt16?
    package var securePort: UInt16?
    /// Its keys and certificates (`metricsProvider.ssl.…`).
    package var tls = TLSSettings()
    package var needsCertificate = true
    package var wantsCertificate = true
    package var exportsProcess = true
    package var jmxExporter: JMXExporter?

    /// Whether a port accepts plain connections.
    package var hasPlainPort: Bool { isEnabled && (securePort == nil || namedPort != nil) }

    package init() {}
}

extension ConfigurationKey {
    /// The HTTP ports, and what is recorded about clients.
    static let ofAdministration: [ConfigurationKey] = [
        .flag("admin.enableServer", \.admin.isEnabled, .java)
            .means("Whether the server opens the admin port, for HTTP commands and the console."),
        .optionalText("admin.serverAddress", \.admin.address)
            .means("The address of the admin port.", default: "all addresses"),
        .number("admin.serverPort", \.admin.port, .ports, .java)
            .means("The admin port."),
        .custom("admin.commandURL", \.admin.commandURL, "text") {
            $0.readCommandURL($1.value.trimmed, $1)
        }
        .means("The beginning of the paths of all HTTP commands.", default: "/commands"),
        .number("admin.idleTimeout", \.admin.idleTimeout, .fromZero, .java)
            .means("The milliseconds after which the admin port closes an idle connection."),
        .number("admin.rateLimiterIntervalInMS", \.admin.rateLimitMilliseconds, .fromZero)
            .means("The least time between two snapshots, or two restores, at the admin port."),
        .flag("admin.snapshot.enabled", \.admin.isSnapshotEnabled, .java)
            .means("Whether administrators may take snapshots at the admin port."),
        .flag("admin.restore.enabled", \.admin.isRestoreEnabled, .java)
            .means("Whether administrators may restore snapshots at the admin port."),
        .flag("admin.portUnification", \.admin.isUnified, .java)
            .means("Whether the admin port accepts both plain connections and TLS."),
        .flag("admin.forceHttps", \.admin.needsTLS, .java)
            .means("Whether the admin port accepts only TLS."),
        .flag("admin.needClientAuth", \.admin.needsClientCertificate, .java)
            .means("Whether callers with TLS must show a certificate at the admin port."),
        .flag(AdminConfiguration.rootACLKey, \.admin.trustsRootACL)
            .means("Whether all rights on `/` make an administrator, as in Apache ZooKeeper."),
        .flag("IPAuthenticationProvider.usexforwardedfor", \.admin.trustsForwardedFor, .java)
            .means("Whether the admin port takes the caller's address from `X-Forwarded-For`."),
        .flag("audit.enable", \.isAudited, .java, .live)
            .means("Whether the log names each change and its client."),
        .flag("aviary.recordClients", \.recordsClients)
            .means("Whether the server records the addresses and logins of its clients."),
        .flag("aviary.keeperExtensions", \.hasKeeperExtensions)
            .means("Whether ClickHouse gets the extensions of its Keeper."),
        .optionalText("aviary.zone", \.zone)
            .means("The availability zone that ClickHouse sees."),
        .choice(AdvertisedAddresses.key, \.advertisedAddresses)
            .means("Whether watchers of `/zookeeper/config` see the client addresses."),
        .optional("aviary.ioThreads", \.ioThreadCount, 0...64)
            .means("The threads for the sockets of clients.", default: "by the cores"),
        .number("aviary.slowRequestMs", \.slowRequestMilliseconds, .fromZero)
            .means("The time from which the log explains a request. 0 is never."),
        .custom("aviary.otlpEndpoint", \.spanCollector, "URL") {
            $0.readCollector($1.value.trimmed, $1)
        }
        .means("The OpenTelemetry collector that gets spans of requests."),
        .custom("metricsProvider.className", \.metrics.isEnabled, "text") {
            $0.readProvider($1.value.trimmed, $1)
        }
        .means("The full name of PrometheusMetricsProvider opens the metrics port."),
        .custom("aviary.jmxExporter", \.metrics.jmxExporter, "[HOST:]PORT:RULES") {
            $0.readJMXExporter($1.value.trimmed, $1)
        }
        .means("A port with the metric names of the JMX exporter.", default: "off"),
        .optionalText("metricsProvider.httpHost", \.metrics.address)
            .means("The address of the metrics port.", default: "all addresses"),
        .optional("metricsProvider.httpPort", \.metrics.namedPort, .ports)
            .means("The metrics port without TLS.", default: "7000, unless httpsPort is set"),
        .optional("metricsProvider.httpsPort", \.metrics.securePort, -1...65535)
            .means("The metrics port with TLS. If it equals httpPort, it accepts both."),
        .flag("metricsProvider.ssl.need.client.auth", \.metrics.needsCertificate, .java)
            .means("Whether callers with TLS must show a certificate at the metrics port."),
        .flag("metricsProvider.ssl.want.client.auth", \.metrics.wantsCertificate, .java)
            .means("Whether the metrics port asks for a certificate that it does not need."),
        .flag("metricsProvider.exportJvmInfo", \.metrics.exportsProcess, .java)
            .means("Whether the metrics have figures of the process, some with a JVM's names."),
    ]
}

extension ServerConfigurationParser {
    /// Reads a flag as Java does: every value except `true` is false.
    ///
    /// Other values than `true` and `false` get a warning, or an error if they could leave the server open.
    mutating func lenientFlag(_ value: String, _ entry: PropertiesFile.Entry) -> Bool {
        let lowercase = value.lowercased()
        guard lowercase != "true", lowercase != "false" else { return lowercase == "true" }
        let key = entry.key.trimmingPrefix("zookeeper.")
        if SecurityKeys.closing.contains(String(key)), FlagKey.meant(by: value) != false {
            error(
                "\(entry.key)=\(value): it must be true or false, or the server could be open",
                entry)
        } else {
            warn("\(entry.key)=\(value) means false: write true or false", entry)
        }
        return false
    }

    fileprivate mutating func readCommandURL(_ value: String, _ entry: PropertiesFile.Entry) {
        guard value.hasPrefix("/"), value != "/" else {
            return error("admin.commandURL=\(value): a path is needed, such as /commands", entry)
        }
        configuration.admin.commandURL = value.hasSuffix("/") ? String(value.dropLast()) : value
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
