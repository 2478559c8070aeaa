/// The settings of zoo.cfg for Kerberos.
///
/// They have an effect only if the JAAS file uses Kerberos.
package struct KerberosConfiguration: Equatable, Sendable {
    package var file: String?
    package var rules = "DEFAULT"
    package var removesHost = false
    package var removesRealm = false
    package var servicePrincipal = "zkquorum/localhost"
    package var canonicalizesHosts = false
    /// The principals of non-members that may connect as servers (`aviary.kerberos.peers`); nil for
    /// the default.
    package var peers: [KerberosPrincipal]?

    package init() {}
}

extension ConfigurationKey {
    /// Kerberos, for clients and between servers.
    static let ofKerberos: [ConfigurationKey] = [
        .optionalText("java.security.krb5.conf", \.access.kerberos.file, .bare)
            .means("The path of krb5.conf.", default: "that of the Kerberos library"),
        .text("security.auth_to_local", \.access.kerberos.rules)
            .means("The rules that make a short name of a principal."),
        // Apache ZooKeeper takes `TRUE` for false here, and the ids in stored ACLs depend on that.
        .word(
            "kerberos.removeHostFromPrincipal", \.access.kerberos.removesHost, "false", or: "true"
        )
        .means("Whether a client's id lacks the host of its principal."),
        .word(
            "kerberos.removeRealmFromPrincipal", \.access.kerberos.removesRealm, "false", or: "true"
        )
        .means("Whether a client's id lacks the realm of its principal."),
        .flag("kerberos.canonicalizeHostNames", \.access.kerberos.canonicalizesHosts, .java)
            .means("Whether the members' hosts are aliases of those in their principals."),
        .text("quorum.auth.kerberos.servicePrincipal", \.access.kerberos.servicePrincipal)
            .means("The principal of the servers that this one dials."),
        .custom("aviary.kerberos.peers", \.access.kerberos.peers, "list") { parser, entry in
            let names = entry.value.trimmed.items.filter { !$0.isEmpty }
            let peers = names.compactMap { KerberosPrincipal($0) }
            guard peers.count == names.count else {
                return parser.error(
                    "\(entry.key)=\(entry.value.trimmed): write principals with their realm, such "
                        + "as backup@EXAMPLE.COM,zookeeper/*@EXAMPLE.COM", entry)
            }
            parser.configuration.access.kerberos.peers = peers
        }.means("The principals of non-members that may log in as servers."),
    ]
}
