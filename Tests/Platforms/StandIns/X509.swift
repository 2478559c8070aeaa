// swift-format-ignore-file
// The part of swift-certificates that Aviary uses. The real module needs CryptoKit, Security and much of Foundation.

import SwiftASN1

public protocol Listing: RandomAccessCollection, Hashable, Sendable where Index == Int {}
extension Listing {
    public var startIndex: Int {}
    public var endIndex: Int {}
}
public struct Certificate: Sendable, Hashable {
    public enum Version: Sendable { case v1, v3 }
    public struct Signature {}
    public struct PublicKey { public func isValidSignature(_ signature: Signature, for certificate: Certificate) -> Bool {} }
    public struct Extensions {
        public var extendedKeyUsage: ExtendedKeyUsage? { get throws {} }
        public var keyUsage: KeyUsage? { get throws {} }
        public var nameConstraints: NameConstraints? { get throws {} }
        public var subjectAlternativeNames: SubjectAlternativeNames? { get throws {} }
    }
    public init(derEncoded: [UInt8]) throws {}
    public var version: Version {}
    public var subject: DistinguishedName {}
    public var issuer: DistinguishedName {}
    public var publicKey: PublicKey {}
    public var signature: Signature {}
    public var extensions: Extensions {}
}
public struct DistinguishedName: Listing { public subscript(index: Int) -> RelativeDistinguishedName {} }
public struct RelativeDistinguishedName: Listing {
    public struct Attribute {
        public struct Value {}
        public var type: ASN1ObjectIdentifier
        public var value: Value
    }
    public subscript(index: Int) -> Attribute {}
}
extension String { public init?(_ value: RelativeDistinguishedName.Attribute.Value) {} }
extension ASN1ObjectIdentifier {
    public enum RDNAttributeType { public static var commonName: ASN1ObjectIdentifier {} }
    public enum X509ExtensionID {
        public static var extendedKeyUsage: ASN1ObjectIdentifier {}
        public static var keyUsage: ASN1ObjectIdentifier {}
        public static var subjectAlternativeName: ASN1ObjectIdentifier {}
    }
}
public struct ExtendedKeyUsage: Listing {
    public enum Usage { case clientAuth, serverAuth, any }
    public subscript(index: Int) -> Usage {}
}
public struct KeyUsage { public var digitalSignature, keyAgreement, keyEncipherment, keyCertSign: Bool }
public struct NameConstraints: Hashable {}
public enum GeneralName { case dnsName(String), ipAddress(ASN1OctetString), rfc822Name(String) }
public struct SubjectAlternativeNames: Listing {
    public init() {}
    public subscript(index: Int) -> GeneralName {}
}
public struct CertificateStore: Sendable { public init(_ certificates: some Sequence<Certificate>) {} }
public struct UnverifiedCertificateChain: Listing {
    public var leaf: Certificate {}
    public subscript(index: Int) -> Certificate {}
}
public enum PolicyEvaluationResult { case meetsPolicy, failsToMeetPolicy(reason: String) }
public protocol VerifierPolicy {}
public struct RFC5280Policy: VerifierPolicy { public init() {} }
@resultBuilder public enum PolicyBuilder { public static func buildBlock(_ policies: any VerifierPolicy...) -> any VerifierPolicy {} }
public enum CertificateValidationResult {
    public struct PolicyFailure { public var policyFailureReason: String }
    case validCertificate([Certificate]), couldNotValidate([PolicyFailure])
}
public struct Verifier {
    public init(rootCertificates: CertificateStore, @PolicyBuilder policy: () -> any VerifierPolicy) {}
    public nonisolated(nonsending) mutating func validate(leaf: Certificate, intermediates: CertificateStore) async -> CertificateValidationResult {}
}
