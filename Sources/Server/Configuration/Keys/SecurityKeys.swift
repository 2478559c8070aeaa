/// The keys for logins and TLS, about which a doubt stops the start.
///
/// Apache ZooKeeper ignores a misspelled key, and reads every flag except `true` as false. Its server
/// then runs open, and nothing shows that.
package enum SecurityKeys {
    /// The keys without which a server lets in more callers, or protects them less.
    package static let closing = Set(
        [
            "sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforce.auth.schemes",
            "java.security.auth.login.config", "DigestAuthenticationProvider.enabled",
            "ensembleAuthName", "quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl",
            "quorum.auth.serverRequireSasl", "sslQuorum", "secureClientPort", "aviary.plainClients",
            "admin.forceHttps", "admin.needClientAuth", "metricsProvider.ssl.need.client.auth",
            SecretFile.key,
        ]
            + inFamilies([
                "clientAuth", "hostnameVerification", "clientHostnameVerification", "crl", "ocsp",
                "enabledProtocols", "ciphersuites", "keyStore.location", "trustStore.location",
                "server.trustStore.location",
            ]))

    /// The keys of `closing`, and the other keys that begin with `ssl.`.
    static let ofTLS = closing.union(
        inFamilies(
            ["protocol", "allowReverseDnsLookup", "handshakeDetectionTimeoutMillis"]
                + ["keyStore", "trustStore", "client.keyStore", "server.trustStore"].flatMap {
                    store in
                    ["location", "password", "passwordPath", "type"].map { "\(store).\($0)" }
                }))

    private static func inFamilies(_ names: [String]) -> [String] {
        names.flatMap { ["ssl." + $0, "ssl.quorum." + $0] }
    }
}
