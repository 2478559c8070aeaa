// swift-format-ignore-file
// The part of CryptoKit that Aviary uses. Arrays stand for `Data` and `DataProtocol`.

import Foundation

public protocol Digest: Sequence, Hashable, Sendable where Element == UInt8 {}
public struct AnyDigest: Digest { public func makeIterator() -> Array<UInt8>.Iterator {} }
public protocol HashFunction { associatedtype Digest: Crypto.Digest = AnyDigest }
extension HashFunction {
    public static var blockByteCount: Int {}
    public static func hash(data: some RandomAccessCollection<UInt8>) -> Digest {}
    public mutating func update(data: some RandomAccessCollection<UInt8>) {}
    public mutating func update(bufferPointer: UnsafeRawBufferPointer) {}
    public func finalize() -> Digest {}
}
public struct SHA256: HashFunction { public init() {} }
public struct SHA384: HashFunction {}
public struct SHA512: HashFunction {}
public enum Insecure {
    public struct MD5: HashFunction {}
    public struct SHA1: HashFunction {}
}
public struct SymmetricKey: Sendable { public init(data: [UInt8]) {} }
public struct HMAC<H: HashFunction> {
    public static func authenticationCode(for data: [UInt8], using key: SymmetricKey) -> AnyDigest {}
    public static func isValidAuthenticationCode(_ code: [UInt8], authenticating data: [UInt8], using key: SymmetricKey) -> Bool {}
}
public enum ChaChaPoly {
    public struct SealedBox {
        public let combined: Data
        public init(combined: Data) throws {}
    }
    public static func seal(_ message: Data, using key: SymmetricKey, authenticating: Data) throws -> SealedBox {}
    public static func open(_ box: SealedBox, using key: SymmetricKey, authenticating: Data) throws -> Data {}
}
public enum P256 {
    public enum Signing {
        public struct PublicKey { public var derRepresentation: [UInt8] {} }
        public struct PrivateKey {
            public init() {}
            public var derRepresentation: [UInt8] {}
            public var publicKey: PublicKey {}
        }
    }
}
public enum Curve25519 {
    public enum KeyAgreement {
        public struct PublicKey: Sendable {
            public init(rawRepresentation: [UInt8]) throws {}
            public var rawRepresentation: [UInt8] {}
        }
        public struct PrivateKey: Sendable {
            public init() {}
            public var publicKey: PublicKey {}
        }
    }
}
public enum HPKE {
    public struct Ciphersuite: Sendable { public static var Curve25519_SHA256_ChachaPoly: Ciphersuite {} }
    public struct Sender {
        public init(recipientKey: Curve25519.KeyAgreement.PublicKey, ciphersuite: Ciphersuite, info: [UInt8]) throws {}
        public var encapsulatedKey: [UInt8] {}
        public mutating func seal(_ message: [UInt8]) throws -> [UInt8] {}
    }
    public struct Recipient {
        public init(privateKey: Curve25519.KeyAgreement.PrivateKey, ciphersuite: Ciphersuite, info: [UInt8], encapsulatedKey: [UInt8]) throws {}
        public mutating func open(_ ciphertext: [UInt8]) throws -> [UInt8] {}
    }
}
