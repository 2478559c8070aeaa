// Who is an administrator at the admin port.
//
// In Apache ZooKeeper it is every caller with all permissions on `/`. That ACL begins open, and any client
// can write its own name into it. So it proves nothing, unless the operator says that it does.

extension AdminConfiguration {
    /// The key that brings back the rule of Apache ZooKeeper.
    package static let rootACLKey = "aviary.adminByRootACL"

    /// The ways to get an administrator, for refusals and plans.
    package static let administratorAdvice =
        "DigestAuthenticationProvider.superDigest or X509AuthenticationProvider.superUser names it. "
        + "With \(rootACLKey)=true, all permissions on / are enough, as in Apache ZooKeeper: "
        + "close / first"
}

extension ServerConfiguration {
    /// Whether only a super user is an administrator: where a super user, a login or TLS is set.
    package var reservesAdministration: Bool {
        !admin.trustsRootACL && (hasSuperUser || hasLogins || hasTLS)
    }

    private var hasSuperUser: Bool {
        let names = [access.superDigest, access.certificateSuperUser, access.superPassword]
        return (names.compactMap { $0 } + access.superUsers).contains { !$0.isEmpty }
    }

    private var hasLogins: Bool {
        access.loginFile?.isEmpty == false || !access.schemesRequired.isEmpty
    }

    /// No port has TLS without a key store.
    private var hasTLS: Bool {
        [tls, quorumTLS, metrics.tls].contains { $0.keyStore.location?.isEmpty == false }
    }

    /// What the operator of an Apache server with these settings must know before a takeover.
    package var administrationNotes: [String] {
        guard admin.isEnabled, reservesAdministration else { return [] }
        return [
            "only the super user will be able to take and restore snapshots at the admin port. "
                + AdminConfiguration.administratorAdvice
        ]
    }
}
