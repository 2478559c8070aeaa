import Certificates
import Configuration
import Storage

// TLS between servers and for administrators. Both use the keys and certificates for servers. Prometheus
// has its own.

extension RunningServer {
    /// Returns the TLS settings between servers; nil if they do not use TLS.
    static func peerSecurity(
        _ configuration: ServerConfiguration, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> PeerSecurity? {
        guard !configuration.isStandalone,
            configuration.usesQuorumTLS || configuration.isQuorumPortUnified
        else { return nil }
        let context = try TLSContext(
            configuration.quorumTLS, prefix: "ssl.quorum.", in: fileSystem)
        return PeerSecurity(
            context: context, dials: configuration.usesQuorumTLS,
            takesPlain: configuration.isQuorumPortUnified)
    }

    /// Returns the TLS settings for administrators; nil if the AdminServer does not use TLS.
    static func adminSecurity(
        _ configuration: ServerConfiguration, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> PeerSecurity? {
        let admin = configuration.admin
        guard admin.isEnabled, admin.isUnified || admin.needsTLS else { return nil }
        var settings = configuration.quorumTLS
        settings.peerCertificate = admin.needsClientCertificate ? .need : .none
        let context = try TLSContext(settings, prefix: "ssl.quorum.", in: fileSystem)
        return PeerSecurity(context: context, dials: false, takesPlain: !admin.needsTLS)
    }

    /// Returns the TLS settings for `metricsProvider.httpsPort`.
    static func metricsSecurity(
        _ metrics: MetricsConfiguration, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> PeerSecurity {
        var settings = metrics.tls
        let asks = metrics.wantsCertificate && settings.trustStore.location != nil
        settings.peerCertificate = metrics.needsCertificate ? .need : asks ? .want : .none
        let context = try TLSContext(settings, prefix: "metricsProvider.ssl.", in: fileSystem)
        return PeerSecurity(
            context: context, dials: false,
            takesPlain: metrics.hasPlainPort && metrics.port == metrics.securePort)
    }
}
