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
    /// What the operator of an Apache server with these settings must know before a takeover.
    package var administrationNotes: [String] {
        guard admin.isEnabled, !admin.trustsRootACL else { return [] }
        return [
            "only the super user will be able to take and restore snapshots at the admin port. "
                + AdminConfiguration.administratorAdvice
        ]
    }
}
