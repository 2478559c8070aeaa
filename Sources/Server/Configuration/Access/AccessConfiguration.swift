/// The settings of zoo.cfg for authentication and permissions: schemes, super users, SASL logins,
/// and how clients must authenticate before they are served.
package struct AccessConfiguration: Equatable, Sendable {
    package var skipsACLs = false
    package var digestEnabled = true
    package var digestAlgorithm = DigestAlgorithm.sha1
    package var superDigest: String?
    /// The additional authentication schemes (`authProvider`).
    package var providers: Set<AuthenticationProvider> = []
    package var loginFile: String?
    package var loginSection: String?
    /// The settings for the sections of that file that use Kerberos.
    package var kerberos = KerberosConfiguration()
    package var superUsers: [String] = []
    package var certificateSuperUser: String?
    package var superPassword: String?
    package var allowsFailedLogins = false
    package var enforced = false
    package var enforcedSchemes: [String] = []
    package var requiresLogin = false
    package var admitsSuperUser = false
    package var ensembleNames: [String] = []

    package init() {}

    /// The schemes that count for required authentication: a client is served only after it has a
    /// credential of one of them.
    ///
    /// An empty list requires none.
    package var schemesRequired: [String] {
        if requiresLogin { return ["sasl"] }
        return enforced ? enforcedSchemes : []
    }

    /// The section of the login file for clients.
    package var loginSectionName: String { loginSection ?? "Server" }

    /// Returns the first contradiction between the settings; nil if there is none.
    func check() -> String? {
        if enforced, !requiresLogin, enforcedSchemes.isEmpty {
            return "enforce.auth.enabled=true needs enforce.auth.schemes, such as digest,sasl"
        }
        for scheme in schemesRequired where !exists(scheme) {
            let help =
                AuthenticationProvider(scheme: scheme).map {
                    ": add authProvider.1=org.apache.zookeeper.server.auth.\($0.rawValue)"
                } ?? ""
            return "the scheme \(scheme), which clients are required to use, does not exist\(help)"
        }
        return nil
    }

    private func exists(_ scheme: String) -> Bool {
        switch scheme {
        case "ip": true
        case "digest": digestEnabled
        default: AuthenticationProvider(scheme: scheme).map(providers.contains) ?? false
        }
    }
}

/// The hash of digest identities (`DigestAuthenticationProvider.digestAlg`).
package enum DigestAlgorithm: String, CaseIterable, Sendable {
    case md5 = "MD5"
    case sha1 = "SHA1"
    case sha256 = "SHA256"
    case sha384 = "SHA384"
    case sha512 = "SHA512"

    /// Finds the algorithm with one of Java's names for it, such as `SHA-256` or `SHA`.
    package init?(name: String) {
        let plain = String(name.uppercased().filter { $0 != "-" })
        self.init(rawValue: plain == "SHA" ? "SHA1" : plain)
    }
}

/// An authentication scheme that is a Java class in Apache ZooKeeper.
///
/// The raw value is the name of the class.
package enum AuthenticationProvider: String, CaseIterable, Sendable {
    case digest = "DigestAuthenticationProvider"
    case ip = "IPAuthenticationProvider"
    case sasl = "SASLAuthenticationProvider"
    case x509 = "X509AuthenticationProvider"
    case ensemble = "EnsembleAuthenticationProvider"

    /// Finds the scheme with the full name of its class.
    package init?(className: String) {
        let package = "org.apache.zookeeper.server.auth."
        guard className.hasPrefix(package) else { return nil }
        self.init(rawValue: String(className.dropFirst(package.count)))
    }

    /// Finds the class of a scheme.
    package init?(scheme: String) {
        guard let found = AuthenticationProvider.allCases.first(where: { $0.scheme == scheme })
        else { return nil }
        self = found
    }

    /// The name of the scheme in ACLs.
    package var scheme: String {
        switch self {
        case .digest: "digest"
        case .ip: "ip"
        case .sasl: "sasl"
        case .x509: "x509"
        case .ensemble: "ensemble"
        }
    }
}
