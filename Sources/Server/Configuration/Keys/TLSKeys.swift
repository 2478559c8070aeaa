// The keys for TLS: `ssl.…` for clients, `ssl.quorum.…` between servers.

/// The settings of zoo.cfg for TLS, for clients or between servers.
package struct TLSSettings: Equatable, Sendable {
    /// Whether the other side must show a certificate (`need`), may show one (`want`), or is not
    /// asked (`none`).
    package enum PeerCertificate: String, Sendable {
        case none, want, need
    }

    /// A file with keys or certificates.
    package struct Store: Equatable, Sendable {
        /// The path of the file; nil if the setting is missing.
        package var location: String?
        /// The password of the file.
        package var password = ""
        /// The path of a file with the password, in place of `password`.
        package var passwordPath: String?
        /// The format: PEM, PKCS12 or JKS.
        ///
        /// Nil means that the content of the file decides.
        package var type: String?
        package init() {}
    }

    /// The server's own key and certificates (`keyStore.…`).
    package var keyStore = Store()
    /// The trusted certificates, against which the other side's certificate is checked
    /// (`trustStore.…`).
    package var trustStore = Store()
    /// The key and certificates that this side shows when it dials (`client.keyStore.…`).
    package var clientKeyStore = Store()
    /// The trusted certificates for connections that this side accepts (`server.trustStore.…`).
    package var serverTrustStore = Store()
    /// Whether the other side must show a certificate (`clientAuth`).
    package var peerCertificate = PeerCertificate.need
    /// The versions of TLS, with Java's names (`enabledProtocols`); an empty list is 1.2 and 1.3.
    package var protocols: [String] = []
    /// The cipher suites, with Java's names (`ciphersuites`); an empty list leaves the choice to
    /// the library.
    package var cipherSuites: [String] = []
    /// Whether the certificate of a dialed server must contain its host (`hostnameVerification`).
    package var verifiesHost = true
    /// Whether the certificate of a connecting client or server must contain the host that it comes
    /// from (`clientHostnameVerification`).
    ///
    /// This needs `verifiesHost`. Nil is yes for servers and no for clients.
    package var verifiesClientHost: Bool?
    /// Whether the resolver is asked for the name of that host (`allowReverseDnsLookup`); nil is
    /// yes for servers and no for clients.
    package var looksUpHosts: Bool?
    /// On a port for both plain connections and TLS: the milliseconds after which a connection is
    /// closed that has sent nothing (`handshakeDetectionTimeoutMillis`).
    package var detectionMilliseconds: Int64 = 5000
    /// Whether certificates are reloaded when their files change (`client.certReload`,
    /// `sslQuorumReloadCertFiles`).
    package var reloads = true

    package init() {}

    /// The key store for dialed connections, and the end of the key that names it.
    package var dialingKeys: (store: Store, key: String) {
        clientKeyStore.location?.isEmpty == false
            ? (clientKeyStore, "client.keyStore.location") : (keyStore, "keyStore.location")
    }

    /// The trust store for accepted connections, and the end of the key that names it.
    package var acceptingTrust: (store: Store, key: String) {
        serverTrustStore.location?.isEmpty == false
            ? (serverTrustStore, "server.trustStore.location") : (trustStore, "trustStore.location")
    }

    /// The paths of all stores and of their passwords.
    package var paths: [String] {
        [keyStore, trustStore, clientKeyStore, serverTrustStore]
            .flatMap { [$0.location, $0.passwordPath] }.compactMap { $0 }
    }
}

/// What a client port with TLS does with clients that have none.
package enum PlainClients: String, CaseIterable, Sendable {
    case allow
    /// The server serves them, and names them in `mntr`.
    case report
    case refuse
}

extension ConfigurationKey {
    /// Ports with TLS; the keys that begin with `ssl.` are a family of their own.
    static let ofTLS: [ConfigurationKey] = [
        .optional("secureClientPort", \.secureClientPort, .ports, .file)
            .means("A port for clients that accepts only TLS."),
        .optionalText("secureClientPortAddress", \.secureClientPortAddress, .file)
            .means("The address of `secureClientPort`.", default: "all addresses"),
        .flag("client.portUnification", \.isClientPortUnified, .java)
            .means("Whether the client port accepts both plain connections and TLS."),
        .choice("aviary.plainClients", \.plainClients)
            .means("What a client port that accepts TLS does with clients that have none."),
        .flag("client.certReload", \.tls.reloads, .java)
            .means("Whether the server reloads changed certificates for clients."),
        .flag("sslQuorumReloadCertFiles", \.quorumTLS.reloads, .java, .fileOrProperty)
            .means("Whether the server reloads changed certificates for other servers."),
        .flag("sslQuorum", \.usesQuorumTLS, .java, .fileOrProperty)
            .means("Whether servers dial each other with TLS."),
        .flag("portUnification", \.isQuorumPortUnified, .java, .fileOrProperty)
            .means("Whether the ports for servers accept both plain connections and TLS."),
        .optionalText("X509AuthenticationProvider.superUser", \.access.certificateSuperUser, .live)
            .means("The subject of the certificate with all permissions."),
        .custom("netty.server.outstandingHandshake.limit", \.handshakesMax, "any number") {
            $0.configuration.handshakesMax = Int(JavaNumber.decimal($1.value).trimmed) ?? -1
        }
        .means("The most TLS handshakes at once. 0 or less is no limit.", default: "-1"),
        .flag("netty.server.earlyDropSecureConnectionHandshakes", \.dropsHandshakesEarly, .java)
            .means("Whether a server that does not serve refuses before the TLS handshake."),
    ]
}

extension ServerConfigurationParser {
    /// Reads a key that begins with `ssl.`.
    ///
    /// Returns whether it was one with an effect.
    mutating func readTLSFamily(_ key: String, _ entry: PropertiesFile.Entry) -> Bool {
        if key.hasPrefix("ssl.quorum.") {
            return readTLS(String(key.dropFirst(11)), \.quorumTLS, entry)
        }
        if key.hasPrefix("metricsProvider.ssl.") {
            return configuration.metrics.tls.take(String(key.dropFirst(20)), entry.value.trimmed)
        }
        guard key.hasPrefix("ssl.") else { return false }
        return readTLS(String(key.dropFirst(4)), \.tls, entry)
    }

    private mutating func readTLS(
        _ name: String, _ field: WritableKeyPath<ServerConfiguration, TLSSettings>,
        _ entry: PropertiesFile.Entry
    ) -> Bool {
        let value = entry.value.trimmed
        var settings = configuration[keyPath: field]
        defer { configuration[keyPath: field] = settings }
        if settings.take(name, value) { return true }
        switch name {
        case "hostnameVerification": settings.verifiesHost = lenientFlag(value, entry)
        case "clientHostnameVerification":
            settings.verifiesClientHost = lenientFlag(value, entry)
            if settings.verifiesClientHost == true {
                warn(
                    "\(entry.key)=true: a connection is refused if its certificate is not for the "
                        + "host that it comes from", entry)
            }
        case "allowReverseDnsLookup":
            guard let isAllowed = Bool(value.lowercased()) else { return false }
            settings.looksUpHosts = isAllowed
        case "clientAuth":
            guard let wanted = TLSSettings.PeerCertificate(rawValue: value.lowercased()) else {
                error("\(entry.key)=\(value): it must be none, want or need", entry)
                return true
            }
            settings.peerCertificate = wanted
        case "handshakeDetectionTimeoutMillis":
            settings.detectionMilliseconds = Int64(value) ?? 5000
        case "crl", "ocsp":
            if lenientFlag(value, entry) {
                error(
                    "\(entry.key)=true: revoked certificates cannot be detected here; remove the "
                        + "key to start without this check", entry)
            }
        default: return false
        }
        return true
    }

}

extension TLSSettings {
    /// Applies a key about a store, the versions of TLS or the cipher suites.
    ///
    /// `name` is the key without its beginning. Returns whether it was such a key.
    mutating func take(_ name: String, _ value: String) -> Bool {
        let stores: [(String, WritableKeyPath<TLSSettings, Store>)] = [
            ("keyStore.", \.keyStore), ("trustStore.", \.trustStore),
            ("client.keyStore.", \.clientKeyStore), ("server.trustStore.", \.serverTrustStore),
        ]
        for (prefix, store) in stores where name.hasPrefix(prefix) {
            switch name.dropFirst(prefix.count) {
            case "location": self[keyPath: store].location = value
            case "password": self[keyPath: store].password = value
            case "passwordPath": self[keyPath: store].passwordPath = value
            case "type": self[keyPath: store].type = value
            default: return false
            }
            return true
        }
        switch name {
        case "protocol": if protocols.isEmpty { protocols = [value] }
        case "enabledProtocols": protocols = TLSSettings.list(value)
        case "ciphersuites": cipherSuites = TLSSettings.list(value)
        default: return false
        }
        return true
    }

    private static func list(_ value: String) -> [String] {
        value.split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
    }
}
