import Crypto
package import NIOSSL

/// What the certificate of a server must be like.
package struct ServerCertificateOrder: Sendable {
    /// The common name in the subject.
    let name: String
    /// The names and addresses at which others reach the server.
    package let hosts: [String]
    /// The life of the certificate, in seconds.
    let lifetime: Int64
    /// The text of the trust store that is written before the certificate.
    package let trusted: String

    package init(name: String, hosts: [String], lifetime: Int64, trusted: String) {
        (self.name, self.hosts) = (name, Set(hosts).sorted())
        (self.lifetime, self.trusted) = (lifetime, trusted)
    }

    /// Returns the beginning of the serial number: a hash of this order and of the issuer.
    ///
    /// So the certificate that a server shows also tells which CAs the server trusts.
    func mark(issuer: CertificateAuthority) -> [UInt8] {
        let parts = [name, String(lifetime), trusted, issuer.own.certificate] + hosts
        return [1] + SHA256.hash(data: Array(parts.joined(separator: "\0").utf8)).prefix(8)
    }

    /// Whether a certificate was issued for this order, and has more than a third of its life left.
    package func isMet(
        by certificate: CertificateFacts, issuer: CertificateAuthority, now: Int64
    ) -> Bool {
        certificate.serial.starts(with: mark(issuer: issuer)) && certificate.start <= now
            && now < certificate.end - lifetime / 3
    }
}

/// What tells one certificate from another.
package struct CertificateFacts: Equatable, Sendable {
    package let serial: [UInt8]
    /// The dates, in seconds since 1970.
    package let start: Int64, end: Int64

    package init(_ certificate: NIOSSLCertificate) {
        serial = certificate.serialNumber
        (start, end) = (Int64(certificate.notValidBefore), Int64(certificate.notValidAfter))
    }

    /// Reads the first certificate of a text; nil if it has none.
    package init?(pem: String) {
        guard !pem.isEmpty, let first = try? NIOSSLCertificate(bytes: Array(pem.utf8), format: .pem)
        else { return nil }
        self.init(first)
    }
}
