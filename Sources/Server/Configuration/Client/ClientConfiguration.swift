/// The settings with which a client connects, as Java clients read them.
///
/// They come from a properties file (`-client-configuration`), and from the options of the process
/// (`-Dzookeeper.key=value` in `JVMFLAGS` and `CLIENT_JVMFLAGS`). The file takes precedence.
package struct ClientConfiguration: Equatable, Sendable {
    /// Whether connections use TLS (`client.secure`).
    package private(set) var usesTLS = false
    /// The key stores and the rules for the server's certificate (`ssl.…`).
    package private(set) var tls = TLSSettings()
    /// The JAAS file with the user and password (`java.security.auth.login.config`).
    package private(set) var loginFile: String?
    /// The section of that file (`sasl.clientconfig`).
    package private(set) var loginSection = "Client"
    /// Whether the client logs in if the file has that section (`sasl.client`).
    package private(set) var logsIn = true
    /// The settings for a section that uses Kerberos.
    package private(set) var kerberos = ClientKerberos()
    /// The properties of the process, for the login file.
    package private(set) var properties: [String: String] = [:]
    /// Warnings about settings without effect.
    package private(set) var warnings: [ConfigurationProblem] = []

    /// Reads the settings.
    ///
    /// `text` is the content of the file, if there is one. Throws if a setting cannot be followed.
    package init(
        _ text: String? = nil, file: String = "", javaFlags: String = ""
    ) throws(ConfigurationProblem) {
        properties = JavaOptions.properties(javaFlags)
        for (name, value) in properties.sorted(by: { $0.key < $1.key }) {
            let entry = PropertiesFile.Entry(key: name, value: value, line: 0, option: "-D\(name)")
            // Other options are for the Java programs that use the same variables.
            _ = try take(entry, file)
        }
        guard let text else { return }
        let content = PropertiesFile(text)
        for entry in content.entries where try !take(entry, file) {
            let near = NearestWord.of(entry.key, in: ClientConfiguration.names)
            warn(
                "\(entry.key) is unknown and has no effect"
                    + (near.map { ". Did you mean \($0)?" } ?? ""), entry, file)
        }
        for entry in content.entries {
            if let hint = entry.hint { warn("\(entry.key): \(hint)", entry, file) }
        }
        let store = content.entries.last { $0.key.hasSuffix("Store.location") }
        if let store, !usesTLS {
            warn("\(store.key) has no effect without zookeeper.client.secure=true", store, file)
        }
    }

    /// Applies a setting.
    ///
    /// Returns whether clients have such a setting.
    private mutating func take(
        _ entry: PropertiesFile.Entry, _ file: String
    ) throws(ConfigurationProblem) -> Bool {
        let key = entry.key.hasPrefix("zookeeper.") ? String(entry.key.dropFirst(10)) : entry.key
        let value = entry.value.trimmed
        let isTrue = value.lowercased() == "true"
        switch key {
        case "client.secure": usesTLS = isTrue
        case "ssl.hostnameVerification": tls.verifiesHost = isTrue
        case "ssl.crl", "ssl.ocsp":
            guard !isTrue else {
                throw problem(
                    "revoked certificates cannot be detected here; write \(entry.key)=false to "
                        + "connect without this check", entry, file)
            }
        case "ssl.context.supplier.class":
            throw problem(
                "\(entry.key) names a Java class, and there is no JVM; use ssl.keyStore.location "
                    + "and ssl.trustStore.location", entry, file)
        case "java.security.auth.login.config": loginFile = value
        case "sasl.client": logsIn = isTrue
        case "sasl.clientconfig": loginSection = value
        default:
            if kerberos.take(key, value) { return true }
            guard !key.hasPrefix("ssl.") || !tls.take(String(key.dropFirst(4)), value) else {
                return true
            }
            return ClientConfiguration.withoutEffect.contains(key) || key.hasPrefix("ssl.quorum.")
        }
        return true
    }

    private func problem(
        _ message: String, _ entry: PropertiesFile.Entry, _ file: String
    ) -> ConfigurationProblem {
        ConfigurationProblem(
            .error, message, file: entry.option ?? file,
            line: entry.option == nil ? entry.line : nil)
    }

    private mutating func warn(
        _ message: String, _ entry: PropertiesFile.Entry, _ file: String
    ) {
        warnings.append(
            ConfigurationProblem(.warning, message, file: file, line: entry.line))
    }

    /// Settings for parts of a Java client that do not exist here, and for servers.
    private static let withoutEffect: Set<String> = [
        "clientCnxnSocket", "disableAutoWatchReset", "fips-mode", "jute.maxbuffer", "kinit",
        "hostProvider.dnsSrvRefreshIntervalSeconds", "request.timeout",
        "sasl.client.allowReverseDnsLookup", "shuffleDnsResponse", "ssl.allowReverseDnsLookup",
        "ssl.authProvider",
        "ssl.clientAuth", "ssl.clientHostnameVerification", "ssl.handshakeDetectionTimeoutMillis",
        "ssl.sslProvider", "sun.security.jgss.native",
    ]

    /// The names for suggestions after a typing error.
    private static let names =
        [
            "client.secure", "sasl.client", "sasl.clientconfig", "ssl.ciphersuites",
            "ssl.enabledProtocols", "ssl.hostnameVerification", "ssl.keyStore.location",
            "ssl.keyStore.password", "ssl.keyStore.passwordPath", "ssl.keyStore.type",
            "ssl.protocol", "ssl.trustStore.location", "ssl.trustStore.password",
            "ssl.trustStore.passwordPath", "ssl.trustStore.type",
        ].map { "zookeeper.\($0)" } + ["java.security.auth.login.config"]
}
