// A password crosses a connection without TLS sealed by a key that only this connection has (HPKE, RFC 9180).
// So someone who records the packets can neither read the password nor use the packets again.

import Crypto

/// The key with which a server opens the passwords of one connection.
package final class PasswordKey: Sendable {
    /// The credential of the scheme `ip` that asks for the public key at the client port.
    ///
    /// Other servers accept every credential of that scheme, and answer without a key.
    package static let question = Array("aviary-password-key".utf8)
    /// The path that asks for the public key at the admin port; the answer is in base64.
    package static let path = "/password-key"
    /// The scheme of a sealed password, in an auth packet and in the header `Authorization`.
    package static let scheme = "aviary-sealed"

    private static let suite = HPKE.Ciphersuite.Curve25519_SHA256_ChachaPoly
    private static let label = Array("aviary password 1".utf8)
    private static let size = 32

    private let key = Curve25519.KeyAgreement.PrivateKey()

    /// Creates a random key.
    package init() {}

    /// What the client needs to seal a password.
    package var publicKey: [UInt8] { Array(key.publicKey.rawRepresentation) }

    /// Seals a password; returns nil if `publicKey` is no key.
    package static func seal(_ password: [UInt8], for publicKey: [UInt8]) -> [UInt8]? {
        guard let key = try? Curve25519.KeyAgreement.PublicKey(rawRepresentation: publicKey),
            var sender = try? HPKE.Sender(recipientKey: key, ciphersuite: suite, info: data(label)),
            let sealed = try? sender.seal(password)
        else { return nil }
        return Array(sender.encapsulatedKey) + Array(sealed)
    }

    /// Returns the password; nil if it is damaged, or was sealed for another key.
    package func open(_ sealed: [UInt8]) -> [UInt8]? {
        // The sender's key comes first, and a tag of 16 bytes last.
        guard sealed.count >= Self.size + 16,
            var recipient = try? HPKE.Recipient(
                privateKey: key, ciphersuite: Self.suite, info: Self.data(Self.label),
                encapsulatedKey: Self.data(sealed.prefix(Self.size)))
        else { return nil }
        return (try? recipient.open(Array(sealed.dropFirst(Self.size)))).map(Array.init)
    }

    /// Returns bytes in the type that Crypto asks for, which only Foundation names.
    private static func data<Bytes: RangeReplaceableCollection<UInt8>>(
        _ bytes: some Sequence<UInt8>
    ) -> Bytes {
        Bytes(bytes)
    }
}
