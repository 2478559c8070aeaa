import Crypto
import Foundation
import NIOSSL
import SwiftASN1
import X509

/// A certificate for tests, with its key.
struct TestCertificate {
    let key: P256.Signing.PrivateKey
    let certificate: Certificate

    /// Creates a certificate.
    ///
    /// Without an `issuer` it is self-signed. The `days` are relative to now.
    init(
        _ name: String, by issuer: TestCertificate? = nil, key: P256.Signing.PrivateKey = .init(),
        isAuthority: Bool = false, days: Range<Int> = -1..<1, hosts: [GeneralName] = [],
        uses: [ExtendedKeyUsage.Usage] = [], version: Certificate.Version = .v3
    ) throws {
        let subject = try DistinguishedName { CommonName(name) }
        self.key = key
        self.certificate = try Certificate(
            version: version, serialNumber: .init(), publicKey: .init(key.publicKey),
            notValidBefore: Date(timeIntervalSinceNow: Double(days.lowerBound) * 86400),
            notValidAfter: Date(timeIntervalSinceNow: Double(days.upperBound) * 86400),
            issuer: issuer?.certificate.subject ?? subject, subject: subject,
            signatureAlgorithm: .ecdsaWithSHA256,
            extensions: try Certificate.Extensions {
                if isAuthority {
                    Critical(BasicConstraints.isCertificateAuthority(maxPathLength: nil))
                }
                if !hosts.isEmpty { SubjectAlternativeNames(hosts) }
                if !uses.isEmpty { try ExtendedKeyUsage(uses) }
            },
            issuerPrivateKey: .init(issuer?.key ?? key))
    }

    /// The certificate for the TLS library.
    var shown: NIOSSLCertificate {
        get throws {
            var serializer = DER.Serializer()
            try serializer.serialize(certificate)
            return try NIOSSLCertificate(bytes: serializer.serializedBytes, format: .der)
        }
    }
}
