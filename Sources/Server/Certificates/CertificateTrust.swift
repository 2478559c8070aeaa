import AviaryRecords
import NIOSSL
import SwiftASN1
import X509

/// Decides whether the certificate of the other side is trusted.
///
/// It is trusted if it is in the trust store itself, or if a chain leads from it to a certificate
/// there. The TLS library would try only one certificate of each name, and it takes every
/// certificate with the same subject and issuer for self-signed. Java does neither.
struct CertificateTrust: Sendable {
    /// The role of the other side.
    enum Purpose: Sendable { case client, server }

    /// The most additional certificates in a chain.
    ///
    /// They come from unknown clients, and every order of them may be tried.
    static let intermediateCountMax = 5

    /// A certificate that may have issued others.
    private struct Issuer {
        let certificate: Certificate
        /// The same certificate in the TLS library, which knows its dates.
        let original: NIOSSLCertificate

        init?(_ original: NIOSSLCertificate) {
            guard let bytes = try? original.toDERBytes(),
                let certificate = try? Certificate(derEncoded: bytes)
            else { return nil }
            self.certificate = certificate
            self.original = original
        }
    }

    /// All certificates of the trust store, as DER.
    private let trusted: Set<[UInt8]>
    private let issuers: [Issuer]
    private let store: CertificateStore
    /// Whether all certificates of the trust store can be read here.
    ///
    /// If not, the TLS library must decide, because it also knows keys of fewer than 2048 bits and
    /// signatures with RSASSA-PSS.
    let isWhole: Bool

    init(_ trusted: [NIOSSLCertificate]) {
        self.trusted = Set(trusted.compactMap { try? $0.toDERBytes() })
        self.issuers = trusted.compactMap { Issuer($0) }
        self.store = CertificateStore(issuers.map(\.certificate))
        self.isWhole = issuers.count == trusted.count
    }

    /// Returns why a certificate is refused; nil if it is trusted.
    ///
    /// The certificate is the first of those shown.
    ///
    /// `now`: seconds since 1970.
    func refusal(
        of shown: [NIOSSLCertificate], as purpose: Purpose, now: Int64
    ) async -> String? {
        guard let first = shown.first, let bytes = try? first.toDERBytes() else {
            return "it shows no certificate"
        }
        let name = LogText.short(
            AviaryRecords.DistinguishedName.subject(of: bytes) ?? "without a name")
        // Every certificate can expire, also one in the trust store itself.
        if let reason = CertificateTrust.refusal(of: first, now: now) {
            return "its certificate \(name) \(reason)"
        }
        if trusted.contains(bytes) { return nil }
        let leaf: Certificate
        do {
            leaf = try Certificate(derEncoded: bytes)
        } catch {
            return "its certificate \(name) has a key or a form that is not supported: "
                + LogText.short("\(error)")
        }
        guard shown.count <= CertificateTrust.intermediateCountMax + 1 else {
            return "its certificate \(name) comes with a chain of \(shown.count) certificates; the "
                + "limit is \(CertificateTrust.intermediateCountMax + 1)"
        }
        let others = shown.dropFirst().compactMap { Issuer($0) }
        var verifier = Verifier(rootCertificates: store) {
            RFC5280Policy()
            CertificateUsePolicy(purpose)
        }
        let chain = CertificateStore(others.map(\.certificate))
        switch await verifier.validate(leaf: leaf, intermediates: chain) {
        case .validCertificate: return nil
        case .couldNotValidate(let failures):
            let reason = failures.last.map { "\($0.policyFailureReason)" }
            return "its certificate \(name) \(whyUntrusted(leaf, others, reason, now: now))"
        }
    }

    /// Returns in words why a chain leads to no trusted certificate.
    private func whyUntrusted(
        _ leaf: Certificate, _ others: [Issuer], _ reason: String?, now: Int64
    ) -> String {
        // Find the last certificate of the chain as it was sent.
        var last = leaf
        for other in others.map(\.certificate)
        where other.subject == last.issuer && other.subject != last.subject {
            last = other
        }
        let issuer = LogText.short("\(last.issuer)")
        let named = issuers.filter { $0.certificate.subject == last.issuer }
        if named.isEmpty {
            return "is not trusted: the trust store has neither it nor its issuer \(issuer)"
                + (isWhole ? "" : " in a supported form")
        }
        let hasSigned = named.contains {
            $0.certificate.publicKey.isValidSignature(last.signature, for: last)
        }
        if !hasSigned {
            return "is not trusted: it names \(issuer) as its issuer, but the key of \(issuer) in "
                + "the trust store has not signed it"
        }
        for each in named + others {
            guard let reason = CertificateTrust.refusal(of: each.original, now: now) else {
                continue
            }
            let subject = LogText.short("\(each.certificate.subject)")
            return "is not trusted: its issuer \(subject) \(reason)"
        }
        return "is not trusted: " + LogText.short(reason ?? "it has an unknown extension")
    }

    /// Returns in words that a certificate is not yet valid or has expired; nil if it is valid.
    private static func refusal(of certificate: NIOSSLCertificate, now: Int64) -> String? {
        let (start, end) = (Int64(certificate.notValidBefore), Int64(certificate.notValidAfter))
        if now < start { return "is valid only from \(date(start))" }
        return now > end ? "expired on \(date(end))" : nil
    }

    private static func date(_ seconds: Int64) -> String {
        let parts = CalendarDate.parts(milliseconds: seconds * 1000)
        return "\(parts.date) \(parts.clock) UTC"
    }
}
