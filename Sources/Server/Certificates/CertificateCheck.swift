import Formats
import NIOConcurrencyHelpers
import NIOCore
import NIOSSL
import X509

/// Verifies the certificate of the other side of a connection, in place of the TLS library.
struct CertificateCheck: Sendable {
    let trust: CertificateTrust
    let purpose: CertificateTrust.Purpose
    /// Keeps the reason for the log.
    let refusal: CertificateRefusal
    /// The check of the host; nil if every host is allowed.
    let host: HostCheck?

    /// Verifies the certificates and answers the TLS library.
    ///
    /// The event loop is not blocked while the library waits.
    func run(_ shown: [NIOSSLCertificate], _ answer: EventLoopPromise<NIOSSLVerificationResult>) {
        refusal.noteCheck()
        answer.completeWithTask {
            var reason = await trust.refusal(
                of: shown, as: purpose, checksHost: host != nil, now: TLSIdentity.now)
            if reason == nil, let host { reason = await host.refusal(of: shown) }
            guard let reason else { return .certificateVerified }
            refusal.note(reason)
            return .failed
        }
    }
}

/// The reason why a connection's certificate was refused, for the log.
package final class CertificateRefusal: Sendable {
    private let box = NIOLockedValueBox<String?>(nil)
    private let checks = NIOLockedValueBox(false)

    /// Creates a place for a reason.
    package init() {}

    /// The reason; nil if the certificate was not refused.
    package var reason: String? { box.withLockedValue(\.self) }

    /// Whether the check of a certificate has begun.
    package var hasCheckBegun: Bool { checks.withLockedValue(\.self) }

    func noteCheck() { checks.withLockedValue { $0 = true } }

    func note(_ reason: String) { box.withLockedValue { $0 = reason } }
}

/// Checks whether a certificate is for the right host.
struct HostCheck: Sendable {
    /// The address of the other side.
    let address: SocketAddress?
    /// The host names that are accepted; one of them is enough.
    let hosts: [String]
    /// Asks the resolver if the certificate has neither the address nor one of the names; nil if
    /// the resolver is not used.
    let lookup: HostLookup?
    /// The setting that turns this check off.
    let key: String

    /// Returns why the first of these certificates is refused; nil if it is for the right host.
    func refusal(of shown: [NIOSSLCertificate]) async -> String? {
        guard let certificate = try? shown.first.map(ChainCertificate.init)?.certificate
        else { return "the names in its certificate cannot be read" }
        let names = CertificateNames(certificate)
        if let address, names.addresses.contains(address.rawBytes) { return nil }
        if hosts.contains(where: names.include) { return nil }
        if let lookup, let address, await lookup.finds(names, at: address) { return nil }
        let wanted = lookup == nil && !hosts.isEmpty ? hosts : [address?.host ?? "its address"]
        return "its certificate \(PlainText.short("\(certificate.subject)")) is for another host "
            + "(\(names.text)), not for \(wanted.joined(separator: " or ")); use a certificate "
            + "with that name or address, or set \(key)=false to skip this check"
    }
}
