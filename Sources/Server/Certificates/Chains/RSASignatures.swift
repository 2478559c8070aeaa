import Crypto
import CryptoExtras
import SwiftASN1

/// Checks the signatures of RSA keys on certificates.
///
/// Company CAs have keys of 1024 bits, or sign with RSASSA-PSS. swift-certificates reads neither.
enum RSASignatures {
    typealias Key = _RSA.Signing.PublicKey

    /// The last numbers of the algorithms in PKCS #1.
    private enum Algorithm: UInt {
        case sha1 = 5
        case pss = 10
        case sha256, sha384, sha512
    }

    /// Whether this `AlgorithmIdentifier` is that of an RSA key, or of its signature.
    static func includes(_ identifier: ASN1Node) -> Bool { number(of: identifier) != nil }

    /// Whether the key has signed the certificate.
    static func isValid(_ certificate: ASN1Node, by key: Key) throws -> Bool {
        let signed = try certificate.child(0).encodedBytes
        let signature = try _RSA.Signing.RSASignature(
            rawRepresentation: ASN1BitString(derEncoded: certificate.child(2)).bytes)
        let algorithm = try number(of: certificate.child(1)).flatMap(Algorithm.init)
        func fits<Hash: HashFunction>(_ hash: Hash.Type) -> Bool {
            key.isValidSignature(
                signature, for: Hash.hash(data: signed),
                padding: algorithm == .pss ? .PSS : .insecurePKCS1v1_5)
        }
        return switch algorithm {
        case .sha1: fits(Insecure.SHA1.self)
        case .sha256: fits(SHA256.self)
        case .sha384: fits(SHA384.self)
        case .sha512: fits(SHA512.self)
        // The three forms that BoringSSL accepts: the salt is as long as the hash.
        case .pss: fits(SHA256.self) || fits(SHA384.self) || fits(SHA512.self)
        case nil: false
        }
    }

    private static func number(of identifier: ASN1Node) -> UInt? {
        let parts = try? ASN1ObjectIdentifier(derEncoded: identifier.child(0)).oidComponents
        return parts?.dropLast() == [1, 2, 840, 113_549, 1, 1] ? parts?.last : nil
    }
}
