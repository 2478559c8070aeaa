import Crypto
import NIOCore
import SwiftASN1
import X509

/// A CA of Aviary's own: a key on the curve P-256, and its self-signed certificate.
package struct CertificateAuthority: Equatable, Sendable {
    /// The organization in the subjects of the CA, its servers and its launcher.
    ///
    /// An application's subject has none, so no application can have one of their names.
    static let organization = "Aviary"
    /// The seconds by which a certificate begins before it is issued, for clocks that are behind.
    static let backdating: Int64 = 3600
    /// The life of a CA, in seconds.
    package static let lifetime: Int64 = 3650 * 86_400

    /// The key and the certificate of the CA.
    package let own: KeyAndCertificate

    package init(_ own: KeyAndCertificate) { self.own = own }

    /// Makes a new CA; `now` is in seconds since 1970.
    package init(ensemble: String, now: Int64) throws {
        // Some TLS libraries try only one of several CAs with the same name.
        let suffix = String(UInt32.random(in: .min ... .max), radix: 16)
        own = try Self.sign(
            Self.subject("\(ensemble.prefix(40)) CA \(suffix)", isOwn: true),
            [
                .init(BasicConstraints.isCertificateAuthority(maxPathLength: 0), critical: true),
                .init(KeyUsage(keyCertSign: true), critical: true),
            ], by: nil, valid: now...now + Self.lifetime)
    }

    /// Issues a new key and certificate for a server, which also dials other servers with it.
    package func issue(_ order: ServerCertificateOrder, now: Int64) throws -> KeyAndCertificate {
        try Self.sign(
            Self.subject(order.name, isOwn: true),
            Self.extensions([.serverAuth, .clientAuth], order.hosts), by: own,
            valid: now...now + order.lifetime, mark: order.mark(issuer: self))
    }

    /// Issues a new key and certificate for a client; ACLs name an application as `x509:CN=NAME`.
    package func issue(
        client name: String, isOwn: Bool = false, lifetime: Int64, now: Int64
    ) throws -> KeyAndCertificate {
        // Without a host, servers would take the name for one, and could admit the client as a server.
        // No connection comes from this address, and DNS cannot lead it elsewhere.
        try Self.sign(
            Self.subject(name, isOwn: isOwn), Self.extensions([.clientAuth], ["255.255.255.255"]),
            by: own, valid: now...now + lifetime)
    }

    private static func subject(_ name: String, isOwn: Bool) throws -> DistinguishedName {
        var parts = [
            RelativeDistinguishedName.Attribute(
                type: .RDNAttributeType.commonName, utf8String: name)
        ]
        if isOwn {
            parts.insert(
                .init(type: .RDNAttributeType.organizationName, utf8String: organization), at: 0)
        }
        return try DistinguishedName(parts)
    }

    private static func extensions(
        _ uses: [ExtendedKeyUsage.Usage], _ hosts: [String]
    ) throws -> [Certificate.Extension] {
        let names = hosts.map { host -> GeneralName in
            guard let address = try? SocketAddress(ipAddress: host, port: 0) else {
                return .dnsName(host)
            }
            return .ipAddress(ASN1OctetString(contentBytes: address.rawBytes[...]))
        }
        return try [
            .init(BasicConstraints.notCertificateAuthority, critical: true),
            .init(KeyUsage(digitalSignature: true), critical: true),
            .init(ExtendedKeyUsage(uses), critical: false),
            .init(SubjectAlternativeNames(names), critical: false),
        ]
    }

    /// Makes a key and its certificate; without an issuer, the key itself signs.
    private static func sign(
        _ subject: DistinguishedName, _ extensions: [Certificate.Extension],
        by issuer: KeyAndCertificate?, valid: ClosedRange<Int64>, mark: [UInt8] = [1]
    ) throws -> KeyAndCertificate {
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        let signer = try issuer.map { try Certificate.PrivateKey(pemEncoded: $0.key) } ?? key
        // Python 3.13 and later refuse a certificate without these two.
        let signerID = SubjectKeyIdentifier(hash: signer.publicKey).keyIdentifier
        let identifiers: [Certificate.Extension] = try [
            .init(SubjectKeyIdentifier(hash: key.publicKey), critical: false),
            .init(AuthorityKeyIdentifier(keyIdentifier: signerID), critical: false),
        ]
        let serial: [UInt8] = mark + (0..<10).map { _ in UInt8.random(in: .min ... .max) }
        let issuerName = try issuer.map { try Certificate(pemEncoded: $0.certificate).subject }
        let certificate = try Certificate(
            version: .v3, serialNumber: .init(bytes: serial), publicKey: key.publicKey,
            notValidBefore: .init(timeIntervalSince1970: Double(valid.lowerBound - backdating)),
            notValidAfter: .init(timeIntervalSince1970: Double(valid.upperBound)),
            issuer: issuerName ?? subject, subject: subject, signatureAlgorithm: .ecdsaWithSHA256,
            extensions: Certificate.Extensions(extensions + identifiers), issuerPrivateKey: signer)
        return KeyAndCertificate(
            key: try key.serializeAsPEM().pemString + "\n",
            certificate: try certificate.serializeAsPEM().pemString + "\n")
    }
}
