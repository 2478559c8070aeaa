package import Configuration

/// The settings for authentication and permissions.
package struct AccessSettings: Sendable {
    /// Whether all permission checks are off (`skipACL=yes`).
    package var skipsACLs = false
    /// The hash in digest identities; nil if the `digest` scheme is disabled.
    package var digestAlgorithm: DigestAlgorithm? = .sha1
    /// The digest identity with all permissions, `super:hash`.
    package var superDigest: String?
    /// The additional authentication schemes (`authProvider`).
    package var providers: Set<AuthenticationProvider> = []
    /// The users that can log in with SASL, and their passwords; nil if there are none.
    package var logins: [String: String]?
    /// Whether clients can log in with Kerberos.
    package var acceptsKerberos = false
    /// The SASL users with all permissions (`superUser`).
    package var superUsers: [String] = []
    /// The subject of the certificate whose owner has all permissions.
    package var certificateSuperUser: String?
    /// Whether a client continues without a login after its login has failed
    /// (`allowSaslFailedClients`).
    package var allowsFailedLogins = false
    /// The schemes that count for required authentication: a client is served only after it has a
    /// credential of one of them.
    ///
    /// An empty list requires none.
    package var schemesRequired: [String] = []
    /// Whether a super user needs no credential of these schemes.
    package var admitsSuperUser = false
    /// The names that a client may give for this ensemble (`ensembleAuthName`); an empty list
    /// accepts every name.
    package var ensembleNames: [String] = []

    package init() {}

    /// Creates the settings from zoo.cfg and the users in its login file.
    package init(_ configuration: AccessConfiguration, users: [String: String]?) {
        skipsACLs = configuration.skipsACLs
        digestAlgorithm = configuration.digestEnabled ? configuration.digestAlgorithm : nil
        superDigest = configuration.superDigest
        providers = configuration.providers
        logins = users
        if let password = configuration.superPassword { logins?["super"] = password }
        superUsers = configuration.superUsers
        certificateSuperUser = configuration.certificateSuperUser
        allowsFailedLogins = configuration.allowsFailedLogins
        schemesRequired = configuration.schemesRequired
        admitsSuperUser = configuration.admitsSuperUser
        ensembleNames = configuration.ensembleNames
    }
}
