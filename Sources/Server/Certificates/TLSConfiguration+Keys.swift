package import NIOSSL

extension TLSConfiguration {
    /// Accepts the library's default kinds of keys from the other side, and P-521 and Ed25519.
    ///
    /// Java accepts these two, and keytool and cert-manager make them. The client library has the
    /// same lists, because it does not import this module.
    package mutating func acceptKeysOfJava() {
        verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384,
            .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512,
            .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
        ]
        // TLS 1.2 accepts a key only if its curve is in this list, too.
        curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    }
}
