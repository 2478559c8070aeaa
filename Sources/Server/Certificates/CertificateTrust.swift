import AviaryRecords
import Formats
import NIOSSL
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

    /// All certificates of the trust store, as DER.
    private let trusted: Set<[UInt8]>
    private let issuers: [ChainCertificate]
    /// Whether all certificates of the trust store can be read here; the others issue nothing.
    private let isWhole: Bool

    init(_ trusted: [NIOSSLCertificate]) {
        self.trusted = Set(trusted.compactMap { try? $0.toDERBytes() })
        self.issuers = trusted.compactMap { try? ChainCertificate($0) }
        self.isWhole = issuers.count == trusted.count
    }

    /// Returns why a certificate is refused; nil if it is trusted.
    ///
    /// The certificate is the first of those shown. The function is async to keep it off event loops.
    ///
    /// `now`: seconds since 1970.
    func refusal(
        of shown: [NIOSSLCertificate], as purpose: Purpose, checksHost: Bool = true, now: Int64
    ) async -> String? {
        blockingRefusal(of: shown, as: purpose, checksHost: checksHost, now: now)
    }

    /// The same, on the caller's thread.
    func blockingRefusal(
        of shown: [NIOSSLCertificate], as purpose: Purpose, checksHost: Bool = true, now: Int64
    ) -> String? {
        guard let first = shown.first, let bytes = try? first.toDERBytes() else {
            return "it shows no certificate"
        }
        let name = PlainText.short(
            AviaryRecords.DistinguishedName.subject(of: bytes) ?? "without a name")
        // Every certificate can expire, also one in the trust store itself.
        if let reason = CertificateTrust.refusal(of: first, now: now) {
            return "its certificate \(name) \(reason)"
        }
        if trusted.contains(bytes) { return nil }
        let leaf: ChainCertificate
        do {
            leaf = try ChainCertificate(first)
        } catch {
            return "its certificate \(name) has a key or a form that is not supported: "
                + PlainText.short("\(error)")
        }
        guard shown.count <= CertificateTrust.intermediateCountMax + 1 else {
            return "its certificate \(name) comes with a chain of \(shown.count) certificates; the "
                + "limit is \(CertificateTrust.intermediateCountMax + 1)"
        }
        let others = shown.dropFirst().compactMap { try? ChainCertificate($0) }
        let rules = ChainRules(purpose: purpose, checksHost: checksHost)
        var reason: String?
        var partial = [[leaf]]
        while let chain = partial.popLast(), let last = chain.last {
            func continues(_ issuer: ChainCertificate) -> Bool {
                !chain.contains(where: issuer.repeats) && issuer.hasIssued(last)
            }
            for issuer in issuers where continues(issuer) {
                let whole = chain + [issuer]
                reason =
                    Self.dateRefusal(of: whole.dropFirst(), now: now) ?? rules.refusal(of: whole)
                if reason == nil { return nil }
            }
            partial += others.filter(continues).map { chain + [$0] }
        }
        return "its certificate \(name) is not trusted: \(reason ?? whyNoChain(leaf, others))"
    }

    /// Returns in words why no chain leads to a trusted certificate.
    private func whyNoChain(_ leaf: ChainCertificate, _ others: [ChainCertificate]) -> String {
        // Find the last certificate of the chain as it was sent.
        var last = leaf
        for other in others
        where other.certificate.subject == last.certificate.issuer && !last.isSelfIssued {
            last = other
        }
        let issuer = PlainText.short("\(last.certificate.issuer)")
        guard issuers.contains(where: { $0.certificate.subject == last.certificate.issuer }) else {
            return "the trust store has neither it nor its issuer \(issuer)"
                + (isWhole ? "" : " in a supported form")
        }
        guard issuers.contains(where: { $0.hasIssued(last) }) else {
            return "it names \(issuer) as its issuer, but the key of \(issuer) in the trust store "
                + "has not signed it"
        }
        return "its chain to \(issuer) has a wrong signature or a loop"
    }

    private static func dateRefusal(of issuers: ArraySlice<ChainCertificate>, now: Int64) -> String?
    {
        issuers.compactMap { each in
            refusal(of: each.original, now: now).map { "its issuer \(each.name) \($0)" }
        }.first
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
