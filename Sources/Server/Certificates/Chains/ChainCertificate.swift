import CryptoExtras
import Formats
import NIOSSL
import SwiftASN1
import X509

/// A certificate of a chain, read as leniently as Java reads it.
struct ChainCertificate: Sendable {
    /// The extensions that the checks know, by the last number of 2.5.29.N.
    enum Extension: UInt, CaseIterable {
        case keyUsage = 15
        case alternativeNames = 17
        case basicConstraints = 19
        case nameConstraints = 30
        case policies = 32
        case policyMappings = 33
        case policyConstraints = 36
        case extendedKeyUsage = 37
        case inhibitAnyPolicy = 54

        var oid: ASN1ObjectIdentifier { [2, 5, 29, rawValue] }
    }

    /// The fields; the serial number, an RSA key and its algorithm are not the true ones.
    let certificate: Certificate
    /// The same certificate in the TLS library, which knows its dates.
    let original: NIOSSLCertificate
    /// The certificate as its issuer has signed it.
    private let whole: ASN1Node
    /// The `SubjectPublicKeyInfo`.
    private let key: ASN1Node
    private let rsaKey: RSASignatures.Key?

    init(_ original: NIOSSLCertificate) throws {
        self.original = original
        self.whole = try DER.parse(original.toDERBytes())
        let fields = try CertificateFields(whole)
        self.key = fields.key
        self.rsaKey =
            try fields.hasRSAKey ? .init(unsafeDERRepresentation: fields.key.encodedBytes) : nil
        self.certificate = try Certificate(derEncoded: fields.forStrictParser())
    }

    var name: String { PlainText.short("\(certificate.subject)") }
    var isSelfIssued: Bool { certificate.subject == certificate.issuer }

    func hasIssued(_ other: ChainCertificate) -> Bool {
        guard certificate.subject == other.certificate.issuer else { return false }
        if let rsaKey { return (try? RSASignatures.isValid(other.whole, by: rsaKey)) == true }
        guard let signed = try? other.whole.child(0).encodedBytes else { return false }
        return certificate.publicKey.isValidSignature(
            other.certificate.signature.rawRepresentation, for: Array(signed),
            signatureAlgorithm: other.certificate.signatureAlgorithm)
    }

    /// Whether both have the same names and key, so that a chain with both would be a loop.
    func repeats(_ other: ChainCertificate) -> Bool {
        certificate.subject == other.certificate.subject
            && key.encodedBytes == other.key.encodedBytes
            && self[.alternativeNames]?.value == other[.alternativeNames]?.value
    }

    subscript(kind: Extension) -> Certificate.Extension? { certificate.extensions[oid: kind.oid] }

    /// Returns the content of an extension; nil if the certificate lacks it.
    func value(of kind: Extension) throws -> ASN1Node? {
        try self[kind].map { try DER.parse($0.value) }
    }
}

extension ASN1Node {
    func children() throws -> [ASN1Node] {
        guard case .constructed(let nodes) = content else {
            throw ASN1Error.unexpectedFieldType(identifier)
        }
        return Array(nodes)
    }

    func child(_ place: Int) throws -> ASN1Node {
        guard let node = try children().dropFirst(place).first else {
            throw ASN1Error.truncatedASN1Field()
        }
        return node
    }

    func bytes() throws -> ArraySlice<UInt8> {
        guard case .primitive(let bytes) = content else {
            throw ASN1Error.unexpectedFieldType(identifier)
        }
        return bytes
    }
}
