/// The settings of zoo.cfg for Kerberos.
///
/// They have an effect only if the JAAS file uses Kerberos.
package struct KerberosConfiguration: Equatable, Sendable {
    /// The path of krb5.conf (`java.security.krb5.conf`); nil for the default of the library.
    package var file: String?
    /// The rules that make a short name of a principal (`security.auth_to_local`).
    package var rules = "DEFAULT"
    /// Whether ids lack the host (`kerberos.removeHostFromPrincipal`).
    package var removesHost = false
    /// Whether ids lack the realm (`kerberos.removeRealmFromPrincipal`).
    package var removesRealm = false
    /// The principal of the servers that this one dials (`quorum.auth.kerberos.servicePrincipal`).
    package var servicePrincipal = "zkquorum/localhost"
    /// Whether the hosts of members are aliases (`kerberos.canonicalizeHostNames`).
    package var canonicalizesHosts = false
    /// The principals of non-members that may connect as servers (`aviary.kerberos.peers`); nil for
    /// the default.
    package var peers: [KerberosPrincipal]?

    package init() {}
}

extension ConfigurationKey {
    /// Kerberos, for clients and between servers.
    static let ofKerberos: [ConfigurationKey] = [
        .text("java.security.krb5.conf", \.access.kerberos.file, .bareProperty),
        .text("security.auth_to_local", \.access.kerberos.rules),
        // Apache ZooKeeper takes `TRUE` for false here, and the ids in stored ACLs depend on that.
        ConfigurationKey("kerberos.removeHostFromPrincipal") {
            $0.configuration.access.kerberos.removesHost = $1.value.trimmed == "true"
        },
        ConfigurationKey("kerberos.removeRealmFromPrincipal") {
            $0.configuration.access.kerberos.removesRealm = $1.value.trimmed == "true"
        },
        .lenientFlag("kerberos.canonicalizeHostNames", \.access.kerberos.canonicalizesHosts),
        .text("quorum.auth.kerberos.servicePrincipal", \.access.kerberos.servicePrincipal),
        ConfigurationKey("aviary.kerberos.peers") { parser, entry in
            let names = entry.value.trimmed.items.filter { !$0.isEmpty }
            let peers = names.compactMap { KerberosPrincipal($0) }
            guard peers.count == names.count else {
                return parser.error(
                    "\(entry.key)=\(entry.value.trimmed): write principals with their realm, such "
                        + "as backup@EXAMPLE.COM,zookeeper/*@EXAMPLE.COM", entry)
            }
            parser.configuration.access.kerberos.peers = peers
        },
    ]
}
