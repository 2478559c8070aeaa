import AviaryJute

/// The `x509` scheme: an ACL names a client by the subject of its certificate.
enum CertificateCredential {
    /// Whether `id` is valid in an ACL: parts of the form `name=value`, separated by commas.
    static func isValid(id: ByteString) -> Bool {
        if id.isEmpty { return true }
        var parts: [String] = [""]
        var isEscaped = false
        for letter in id.description {
            if letter == ",", !isEscaped {
                parts.append("")
            } else {
                parts[parts.count - 1].append(letter)
            }
            isEscaped = letter == "\\" && !isEscaped
        }
        return parts.allSatisfy { part in
            guard let equals = part.firstIndex(of: "=") else { return false }
            return part[..<equals].contains { $0 != " " }
        }
    }
}
