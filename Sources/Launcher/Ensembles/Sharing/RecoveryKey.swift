import Crypto

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The 256 random bits that seal the record of one ensemble, with ChaCha20-Poly1305.
package struct RecoveryKey: Equatable, Sendable {
    private static let prefix = "aviary-key-1:"
    private let bytes: [UInt8]
    /// The key before a rotation that is not complete; it still opens records.
    private(set) var former: [RecoveryKey] = []

    init(replacing old: RecoveryKey? = nil) {
        bytes = (0..<32).map { _ in .random(in: .min ... .max) }
        former = old.map { [$0] } ?? []
    }

    /// Reads the folder's own file.
    init?(stored text: String) {
        self.init(text)
        former = Array(Self.all(in: text).dropFirst())
    }

    var withoutFormer: RecoveryKey {
        var key = self
        key.former = []
        return key
    }

    /// Finds the key in a text, which can have a note around it; nil if it has none.
    package init?(_ text: String) {
        guard let start = text.firstRange(of: Self.prefix)?.upperBound else { return nil }
        let digits = text[start...].filter { !$0.isWhitespace }.prefix(44)
        guard let found = Data(base64Encoded: String(digits)), found.count == 32 else { return nil }
        bytes = Array(found)
    }

    /// Finds all whole keys in a note.
    package static func all(in text: String) -> [RecoveryKey] {
        text.split(separator: prefix, omittingEmptySubsequences: false).dropFirst().compactMap {
            RecoveryKey(prefix + $0)
        }
    }

    var text: String {
        Self.prefix + Data(bytes).base64EncodedString() + "\n" + former.map(\.text).joined()
    }

    /// Encrypts a text; it opens only with the same `label`.
    func seal(_ text: String, label: String) throws -> String {
        try ChaChaPoly.seal(
            Data(text.utf8), using: SymmetricKey(data: bytes), authenticating: Data(label.utf8)
        ).combined.base64EncodedString()
    }

    func open(_ sealed: String, label: String) -> String? {
        guard let combined = Data(base64Encoded: sealed),
            let plain = try? ChaChaPoly.open(
                .init(combined: combined), using: SymmetricKey(data: bytes),
                authenticating: Data(label.utf8))
        else { return former.first?.open(sealed, label: label) }
        return String(decoding: plain, as: UTF8.self)
    }
}
