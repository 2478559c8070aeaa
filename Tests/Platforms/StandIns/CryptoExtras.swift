// swift-format-ignore-file
// The part of swift-crypto's RSA that Aviary uses.

import Crypto

public enum _RSA {
    public enum Signing {
        public enum Padding { case PSS, insecurePKCS1v1_5 }
        public struct RSASignature { public init(rawRepresentation: ArraySlice<UInt8>) {} }
        public struct PublicKey: Sendable {
            public init(unsafeDERRepresentation: ArraySlice<UInt8>) throws {}
            public func isValidSignature(_ signature: RSASignature, for digest: some Digest, padding: Padding) -> Bool {}
        }
    }
}
