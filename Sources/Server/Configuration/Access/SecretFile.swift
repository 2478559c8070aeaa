/// The file with the secret by which the servers of an ensemble know each other.
package enum SecretFile {
    /// The key of zoo.cfg that names the file.
    package static let key = "aviary.secretFile"
    /// The name of the file beside zoo.cfg, which counts if the key is not set.
    package static let name = "aviary.secret"
    /// The name of the file in the data directory, in which a server keeps the secrets that it accepts.
    package static let storedName = "aviary-secrets"
    /// The content that turns the secret off.
    package static let off = "off"
    /// Every client can test guesses against the password of its session, so a secret must be long.
    package static let lengthMin = 32

    /// Returns the path of the default file of a zoo.cfg.
    package static func path(beside configuration: String) -> String {
        (configuration.lastIndex(of: "/").map { configuration[...$0] } ?? "") + name
    }

    /// Returns a new secret with 256 random bits.
    package static func random() -> String {
        String((0..<64).compactMap { _ in "0123456789abcdef".randomElement() })
    }
}
