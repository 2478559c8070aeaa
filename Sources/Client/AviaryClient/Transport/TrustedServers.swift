import AviaryRecords
import NIOSSL

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Trust in the certificates of the servers themselves, in place of the authority that has issued them.
///
/// The TLS library accepts only chains that end in a self-signed certificate. If a program trusts none,
/// it can only mean the servers' own ones, as with Java's clients.
struct TrustedServers: Sendable {
    private let certificates: Set<[UInt8]>

    /// Returns nil if one of the trusted certificates is self-signed: then the TLS library decides.
    init?(_ trusted: [NIOSSLCertificate]) {
        let encoded = trusted.compactMap { try? $0.toDERBytes() }
        guard encoded.count == trusted.count, !encoded.contains(where: Self.isSelfSigned) else {
            return nil
        }
        certificates = Set(encoded)
    }

    /// Returns why a server is refused; nil if its certificate, the first one, is trusted.
    func refusal(of shown: [NIOSSLCertificate]) -> String? {
        guard let first = shown.first, let bytes = try? first.toDERBytes(),
            certificates.contains(bytes)
        else {
            return "the server's certificate is not trusted: it is not among the trusted ones, and "
                + "none of those is a self-signed authority"
        }
        let now = time(nil)
        if now < first.notValidBefore { return "the server's certificate is not valid yet" }
        return now > first.notValidAfter ? "the server's certificate has expired" : nil
    }

    /// Whether a certificate names itself as its issuer; true if it cannot be read.
    private static func isSelfSigned(_ certificate: [UInt8]) -> Bool {
        var outer = DERReader(certificate[...])
        guard var body = outer.take(0x30)?.reader, var fields = body.take(0x30)?.reader else {
            return true
        }
        // version [0]?, serial, signature, issuer, validity, subject
        if fields.peek == 0xa0 { _ = fields.take(0xa0) }
        guard fields.take(0x02) != nil, fields.take(0x30) != nil, let issuer = fields.take(0x30),
            fields.take(0x30) != nil, let subject = fields.take(0x30)
        else { return true }
        return issuer.whole == subject.whole
    }
}
