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

    /// Returns the secret in the text of a file, or `off`; white space does not count.
    package static func secret(in content: String, file: String) throws(ConfigurationProblem)
        -> String
    {
        let text = content.filter { !$0.isWhitespace }
        if text.lowercased() == off { return off }
        guard text.count >= lengthMin else {
            throw ConfigurationProblem(
                .error,
                "the secret has \(text.count) characters, and needs at least \(lengthMin). "
                    + "'openssl rand -hex 32' prints a good one", file: file, line: nil)
        }
        return text
    }

    /// Returns a new secret with 256 random bits.
    package static func random() -> String {
        String((0..<64).compactMap { _ in "0123456789abcdef".randomElement() })
    }
}
