import AviaryJute
import AviaryRecords
package import Configuration
import Crypto

/// The secret that the servers of an ensemble share, or none.
///
/// Having no secret is a value too, so that turning it on, replacing it and turning it off are one change.
package struct ServerSecret: Equatable, Sendable {
    /// The hash of the operator's text in hexadecimal digits, or `off`.
    let text: String
    /// The number by which servers tell each other which secret they mean; 0 for none.
    package let id: Int64

    package static let off = ServerSecret(stored: SecretFile.off)

    /// No hash of an operator's text begins like this.
    private static let ownMark = String(repeating: "0", count: 16)

    /// Returns a secret that a single server makes for itself, and that no other server can have.
    package static func own() -> ServerSecret {
        ServerSecret(stored: ownMark + SecretFile.random().dropFirst(ownMark.count))
    }

    var isOwn: Bool { text.hasPrefix(Self.ownMark) }

    init(stored text: String) {
        self.text = text
        let hash = SHA256.hash(data: Array("id \(text)".utf8))
        id = text == SecretFile.off ? 0 : hash.prefix(7).reduce(1) { $0 << 8 | Int64($1) }
    }

    /// Reads the text of a secret file; white space does not count.
    package init(_ content: String, file: String) throws(ConfigurationProblem) {
        let text = try SecretFile.secret(in: content, file: file)
        guard text != SecretFile.off else {
            self = .off
            return
        }
        let hash = SHA256.hash(data: Array(text.utf8))
        self.init(
            stored: hash.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined())
    }

    /// The id in reports for monitors.
    package var name: String { "x" + String(id, radix: 16) }

    /// Returns the HMAC of a message; the purpose keeps a code from being used for another one.
    func code(for purpose: String, _ message: [UInt8]) -> [UInt8] {
        Array(
            HMAC<SHA256>.authenticationCode(
                for: Array(purpose.utf8) + [0] + message,
                using: SymmetricKey(data: Array(text.utf8))))
    }

    /// Returns the password of a session.
    func password(of session: SessionID) -> [UInt8] {
        guard self != .off else { return SessionPassword.make(for: session) }
        let id = JuteWriter.bytes(capacity: 8) { $0.writeInt64(session.rawValue) }
        return Array(code(for: "session", id).prefix(SessionPassword.size))
    }
}

extension [UInt8] {
    /// Compares with a secret value, in a time that does not show where they differ.
    func matches(secret: [UInt8]) -> Bool {
        count == secret.count && zip(self, secret).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
