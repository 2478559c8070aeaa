package import Configuration
package import NIOSSL
package import Storage

/// TLS on the side of a client.
package enum ClientTLS {
    /// Reads the key and the certificates of a client.
    ///
    /// A client without a key store shows no certificate, and one without a trust store trusts the
    /// authorities of this machine. `prefix` is the beginning of the settings.
    package static func configuration(
        _ settings: TLSSettings, prefix: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        try TLSVersions.choose(settings, prefix, &configuration)
        let (store, key) = settings.dialingKeys
        if store.location != nil {
            let own = try TLSFiles.identity(store, prefix + key, in: fileSystem)
            configuration.certificateChain = own.chain.map { .certificate($0) }
            configuration.privateKey = .privateKey(own.key)
        }
        if settings.trustStore.location != nil {
            configuration.trustRoots = .certificates(
                try TLSFiles.trust(
                    settings.trustStore, prefix + "trustStore.location", in: fileSystem))
        }
        if !settings.verifiesHost {
            configuration.certificateVerification = .noHostnameVerification
        }
        return configuration
    }

    /// Returns the check of servers' certificates against the trust store.
    ///
    /// The check returns the reason for which a server is refused, or nil. There is none if the TLS
    /// library must check them.
    package static func trust(
        _ configuration: TLSConfiguration
    ) -> (@Sendable ([NIOSSLCertificate]) async -> String?)? {
        guard case .certificates(let trusted) = configuration.trustRoots else { return nil }
        let trust = CertificateTrust(trusted)
        let checksHost = configuration.certificateVerification == .fullVerification
        return { shown in
            let reason = await trust.refusal(
                of: shown, as: .server, checksHost: checksHost, now: TLSIdentity.now)
            return reason.map { $0.hasPrefix("its ") ? "the server's " + $0.dropFirst(4) : $0 }
        }
    }
}
