import AviaryRecords
import Crypto

/// The MAC of a PKCS #12 file, which reveals damage or a wrong password: RFC 7292, section 4 and
/// appendix B.
struct PKCS12MAC {
    /// The most iterations.
    ///
    /// Files of 2026 have ten thousand, and no tool uses more than a few million.
    private static let roundCountMax = 10_000_000

    private let algorithm: [UInt8]
    private let digest: [UInt8]
    private let salt: [UInt8]
    private let roundCount: Int

    /// Reads the MAC at the end of the file.
    ///
    /// Returns nil if its form is unknown.
    init?(_ element: DERReader.Element) {
        var outer = element.reader
        guard var info = outer.take(0x30)?.reader, var kind = info.take(0x30)?.reader,
            let algorithm = kind.take(0x06), let digest = info.take(0x04),
            let salt = outer.take(0x04), !salt.content.isEmpty
        else { return nil }
        self.algorithm = Array(algorithm.content)
        self.digest = Array(digest.content)
        self.salt = Array(salt.content)
        let count = outer.take(0x02)?.content.prefix(5).reduce(0) { $0 << 8 | Int($1) } ?? 1
        self.roundCount = count
    }

    /// Whether the MAC is correct; nil if it cannot be checked.
    func isRight(for content: [UInt8], password: String) -> Bool? {
        guard (1...PKCS12MAC.roundCountMax).contains(roundCount) else { return nil }
        switch algorithm {
        case [0x2b, 0x0e, 3, 2, 26]: return check(Insecure.SHA1.self, content, password)
        case PKCS12MAC.sha2 + [1]: return check(SHA256.self, content, password)
        case PKCS12MAC.sha2 + [2]: return check(SHA384.self, content, password)
        case PKCS12MAC.sha2 + [3]: return check(SHA512.self, content, password)
        default: return nil
        }
    }

    private static let sha2: [UInt8] = [0x60, 0x86, 0x48, 0x01, 0x65, 3, 4, 2]

    private func check<Hash: HashFunction>(
        _ hash: Hash.Type, _ content: [UInt8], _ password: String
    ) -> Bool {
        // An empty password can be encoded as no characters at all, or as none with a final zero.
        let letters = PKCS12MAC.letters(password)
        let forms = password.isEmpty ? [letters, []] : [letters]
        return forms.contains { letters in
            let key = PKCS12MAC.key(hash, letters, salt, roundCount)
            return HMAC<Hash>.isValidAuthenticationCode(
                digest, authenticating: content, using: key)
        }
    }

    /// Returns a password in the encoding of these files: UTF-16 with a zero at the end.
    static func letters(_ password: String) -> [UInt8] {
        password.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xff)] } + [0, 0]
    }

    /// Derives the key of the MAC.
    static func key<Hash: HashFunction>(
        _ hash: Hash.Type, _ letters: [UInt8], _ salt: [UInt8], _ roundCount: Int
    ) -> SymmetricKey {
        let size = Hash.blockByteCount
        func filled(_ bytes: [UInt8]) -> [UInt8] {
            (0..<(bytes.count + size - 1) / size * size).map { bytes[$0 % bytes.count] }
        }
        let input = [UInt8](repeating: 3, count: size) + filled(salt) + filled(letters)
        var value = Array(Hash.hash(data: input))
        for _ in 1..<roundCount { value = Array(Hash.hash(data: value)) }
        return SymmetricKey(data: value)
    }
}
