import AviaryJute
package import AviaryRecords
package import Configuration
import Crypto

/// The `digest` scheme: an ACL names a client by its user name and a hash of its password.
package enum DigestCredential {
    /// Returns the identity for `user:password`: `user:` and the hash of the whole text in base64.
    ///
    /// Every ZooKeeper client uses SHA-1 when it writes such an ACL itself. With another algorithm
    /// the clients must know that algorithm, or write `auth` and leave the hash to the server.
    package static func identity(
        of authentication: [UInt8], by algorithm: DigestAlgorithm = .sha1
    ) -> Identity {
        let text = Path(authentication).repaired.bytes
        let colon = text.firstIndex(of: UInt8(ascii: ":")) ?? text.count
        var id = Array(text[..<colon])
        id.append(UInt8(ascii: ":"))
        id.append(contentsOf: Base64.encode(hash(text, algorithm)))
        return Identity(scheme: "digest", id: ByteString(id))
    }

    private static func hash(_ text: [UInt8], _ algorithm: DigestAlgorithm) -> [UInt8] {
        switch algorithm {
        case .md5: Array(Insecure.MD5.hash(data: text))
        case .sha1: Array(Insecure.SHA1.hash(data: text))
        case .sha256: Array(SHA256.hash(data: text))
        case .sha384: Array(SHA384.hash(data: text))
        case .sha512: Array(SHA512.hash(data: text))
        }
    }

    /// Whether `id` is valid in an ACL: two parts separated by one `:`.
    ///
    /// Empty parts at the end do not count.
    static func isValid(id: ByteString) -> Bool {
        var parts = id.bytes.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        while let last = parts.last, last.isEmpty { parts.removeLast() }
        return parts.count == 2
    }
}
