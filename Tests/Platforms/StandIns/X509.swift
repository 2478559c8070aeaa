// swift-format-ignore-file
// The part of swift-certificates that Aviary uses. The real module needs CryptoKit, Security and much of Foundation.

import Crypto
import Foundation
import SwiftASN1

public protocol Listing: RandomAccessCollection, Hashable, Sendable where Index == Int {}
extension Listing {
    public var startIndex: Int {}
    public var endIndex: Int {}
}
public struct Certificate: Sendable, Hashable {
    public enum Version: Sendable { case v1, v3 }
    public struct Signature { public var rawRepresentation: [UInt8] }
    public struct PublicKey: Hashable {
        public func isValidSignature(_ signature: Signature, for certificate: Certificate) -> Bool {}
        public func isValidSignature(_ signature: [UInt8], for bytes: [UInt8], signatureAlgorithm: SignatureAlgorithm) -> Bool {}
    }
    public struct PrivateKey {
        public init(_ key: P256.Signing.PrivateKey) {}
        public init(pemEncoded: String) throws {}
        public var publicKey: PublicKey {}
        public func serializeAsPEM() throws -> PEM {}
    }
    public struct PEM { public var pemString: String }
    public struct SerialNumber { public init(bytes: [UInt8]) {} }
    public enum SignatureAlgorithm { case ecdsaWithSHA256 }
    public struct Extension {
        public init(_ value: some Any, critical: Bool) throws {}
        public var oid: ASN1ObjectIdentifier
        public var critical: Bool
        public var value: ArraySlice<UInt8>
    }
    public init(
        version: Version, serialNumber: SerialNumber, publicKey: PublicKey, notValidBefore: Date, notValidAfter: Date, issuer: DistinguishedName,
        subject: DistinguishedName, signatureAlgorithm: SignatureAlgorithm, extensions: Extensions, issuerPrivateKey: PrivateKey
    ) throws {}
    public init(pemEncoded: String) throws {}
    public func serializeAsPEM() throws -> PEM {}
    public struct Extensions: Listing {
        public init(_ extensions: [Extension]) throws {}
        public subscript(index: Int) -> Extension {}
        public subscript(oid oid: ASN1ObjectIdentifier) -> Extension? {}
        public var basicConstraints: BasicConstraints? { get throws {} }
        public var nameConstraints: NameConstraints? { get throws {} }
        public var subjectAlternativeNames: SubjectAlternativeNames? { get throws {} }
    }
    public init(derEncoded: [UInt8]) throws {}
    public var version: Version {}
    public var subject: DistinguishedName {}
    public var issuer: DistinguishedName {}
    public var publicKey: PublicKey {}
    public var signature: Signature {}
    public var signatureAlgorithm: SignatureAlgorithm {}
    public var extensions: Extensions {}
}
public enum BasicConstraints { case isCertificateAuthority(maxPathLength: Int?), notCertificateAuthority }
public struct SubjectKeyIdentifier {
    public init(hash: Certificate.PublicKey) {}
    public var keyIdentifier: ArraySlice<UInt8>
}
public struct AuthorityKeyIdentifier { public init(keyIdentifier: ArraySlice<UInt8>?) {} }
public struct DistinguishedName: Listing {
    public init(_ attributes: [RelativeDistinguishedName.Attribute]) throws {}
    public subscript(index: Int) -> RelativeDistinguishedName {}
}
public struct RelativeDistinguishedName: Listing {
    public struct Attribute {
        public struct Value {}
        public init(type: ASN1ObjectIdentifier, utf8String: String) {}
        public var type: ASN1ObjectIdentifier
        public var value: Value
    }
    public subscript(index: Int) -> Attribute {}
}
extension String { public init?(_ value: RelativeDistinguishedName.Attribute.Value) {} }
extension ASN1ObjectIdentifier {
    public enum RDNAttributeType {
        public static var commonName: ASN1ObjectIdentifier {}
        public static var emailAddress: ASN1ObjectIdentifier {}
        public static var organizationName: ASN1ObjectIdentifier {}
    }
    public enum X509ExtensionID {
        public static var extendedKeyUsage: ASN1ObjectIdentifier {}
        public static var keyUsage: ASN1ObjectIdentifier {}
        public static var subjectAlternativeName: ASN1ObjectIdentifier {}
    }
}
public struct ExtendedKeyUsage: Listing {
    public enum Usage { case clientAuth, serverAuth, any }
    public init(_ usages: [Usage]) throws {}
    public subscript(index: Int) -> Usage {}
}
public struct KeyUsage { public var digitalSignature, keyAgreement, keyEncipherment, keyCertSign: Bool }
extension KeyUsage { public init(digitalSignature: Bool = false, keyCertSign: Bool = false) {} }
public struct NameConstraints { public var permittedSubtrees, excludedSubtrees: [GeneralName] }
public enum GeneralName {
    public struct OtherName { public var typeID: ASN1ObjectIdentifier }
    case dnsName(String), ipAddress(ASN1OctetString), rfc822Name(String), uniformResourceIdentifier(String), directoryName(DistinguishedName)
    case otherName(OtherName), registeredID(ASN1ObjectIdentifier), x400Address(ASN1Any), ediPartyName(ASN1Any)
}
public struct SubjectAlternativeNames: Listing {
    public init(_ names: [GeneralName]) {}
    public init() {}
    public subscript(index: Int) -> GeneralName {}
}
