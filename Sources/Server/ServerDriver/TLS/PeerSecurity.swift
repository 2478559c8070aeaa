import AviaryRecords
import Certificates
import NIOCore
import NIOSSL

/// The TLS settings for connections between servers.
///
/// The change from plain connections to TLS takes three rolling restarts without an interruption.
/// First all servers accept both, then they dial with TLS, then they accept only TLS.
struct PeerSecurity {
    let context: TLSContext
    /// Whether this server uses TLS when it dials.
    let dials: Bool
    /// Whether this server accepts plain connections too.
    let takesPlain: Bool

    /// Adds TLS to an accepted connection.
    ///
    /// A server must show a certificate for the host that it dials from, or for one of `hosts`, the
    /// servers that this one knows. Nil is for administrators, which may connect from every host.
    func accepted(
        _ channel: any Channel, from hosts: [String]? = nil,
        _ refusal: CertificateRefusal = CertificateRefusal()
    ) throws {
        let settings = context.settings
        let isVerified = settings.verifiesHost && settings.verifiesClientHost ?? true
        let makeHandler = { [context] in
            context.accepting(
                from: channel.remoteAddress, isVerified ? hosts : nil,
                looksUp: settings.looksUpHosts ?? true, refusal)
        }
        let pipeline = channel.pipeline.syncOperations
        if takesPlain {
            try pipeline.addHandler(TLSDetector(settings.detectionMilliseconds, makeHandler))
        } else {
            try pipeline.addHandler(makeHandler())
        }
    }

    /// Adds TLS to a dialed connection.
    func dialed(
        _ channel: any Channel, _ endpoint: Endpoint, _ refusal: CertificateRefusal
    ) throws {
        guard dials else { return }
        try channel.pipeline.syncOperations.addHandler(
            context.dialing(endpoint.host.description, channel, refusal))
    }
}
