/// The settings of zoo.cfg for authentication and permissions: schemes, super users, SASL logins,
/// and how clients must authenticate before they are served.
package struct AccessConfiguration: Equatable, Sendable {
    /// Whether all permission checks are off (`skipACL=yes`).
    package var skipsACLs = false
    /// Whether the `digest` scheme exists (`DigestAuthenticationProvider.enabled`).
    package var digestEnabled = true
    /// The hash in digest identities (`DigestAuthenticationProvider.digestAlg`).
    package var digestAlgorithm = DigestAlgorithm.sha1
    /// The digest identity with all permissions, `super:hash`
    /// (`DigestAuthenticationProvider.superDigest`).
    package var superDigest: String?
    /// The additional authentication schemes (`authProvider`).
    package var providers: Set<AuthenticationProvider> = []
    /// The JAAS file with the users that can log in with SASL (`java.security.auth.login.config`).
    package var loginFile: String?
    /// The section of that file for clients of this server (`sasl.serverconfig`); nil is `Server`.
    package var loginSection: String?
    /// The settings for the sections of that file that use Kerberos.
    package var kerberos = KerberosConfiguration()
    /// The SASL users with all permissions (`superUser`).
    package var superUsers: [String] = []
    /// The subject of the certificate whose owner has all permissions
    /// (`X509AuthenticationProvider.superUser`).
    package var certificateSuperUser: String?
    /// The password of the SASL user `super`, which replaces the one in the login file
    /// (`SASLAuthenticationProvider.superPassword`).
    package var superPassword: String?
    /// Whether a client continues without a login after its login has failed
    /// (`allowSaslFailedClients`).
    package var allowsFailedLogins = false
    /// Whether clients need a credential of one of `enforcedSchemes` (`enforce.auth.enabled`).
    package var enforced = false
    /// The schemes for `enforced`, in the order of the file (`enforce.auth.schemes`).
    package var enforcedSchemes: [String] = []
    /// Whether every client must log in with SASL (`sessionRequireClientSASLAuth`).
    package var requiresLogin = false
    /// Whether a super user needs no credential of the required schemes (`aviary.admitSuperUser`).
    package var admitsSuperUser = false
    /// The names that a client may give for this ensemble (`ensembleAuthName`); an empty list
    /// accepts every name.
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
