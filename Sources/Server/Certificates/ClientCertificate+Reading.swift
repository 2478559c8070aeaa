import AviaryRecords
package import Configuration
package import NIOSSL

extension ClientCertificate {
    package init?(_ certificate: NIOSSLCertificate) {
        guard
            let names = (try? certificate.toDERBytes()).flatMap(
                AviaryRecords.DistinguishedName.names)
        else { return nil }
        let digits = certificate.serialNumber.map { String(0x100 + Int($0), radix: 16).dropFirst() }
        self.init(
            subject: names.subject, issuer: names.issuer,
            serial: Self.serial(digits.joined()) ?? "0",
            start: Int64(certificate.notValidBefore), end: Int64(certificate.notValidAfter))
    }

    /// Reads the first certificate of a text; nil if it has none.
    package init?(pem: String) {
        guard !pem.isEmpty, let first = try? NIOSSLCertificate(bytes: Array(pem.utf8), format: .pem)
        else { return nil }
        self.init(first)
    }
}

extension CertificateAuthority {
    /// The name that its certificates have as their issuer.
    package var subject: String? { ClientCertificate(pem: own.certificate)?.subject }
}
