import NIOSSL

/// The errors of failed handshakes, in words.
package enum HandshakeError {
    /// Returns the reason in words; nil if the error does not come from a handshake.
    package static func reason(of error: any Error) -> String? {
        switch error {
        case let error as NIOSSLExtraError:
            let text = "\(error)".split(separator: ": ", maxSplits: 1).last ?? ""
            return "its certificate is for another host (\(text)); hostnameVerification checks this"
        case NIOSSLError.handshakeFailed(let cause): return words(of: cause)
        case let error as BoringSSLError: return words(of: error)
        default: return nil
        }
    }

    /// Returns the message of the TLS library, which comes after a list of source locations.
    private static func words(of error: BoringSSLError) -> String {
        let text = "\(error)"
        if let start = text.firstRange(of: "OPENSSL_internal:")?.upperBound {
            let words = text[start...].prefix { $0 != "]" && $0 != " " }.lowercased()
                .split(separator: "_")
            guard words.count > 2, words[1] == "alert" else { return words.joined(separator: " ") }
            let reason = words.dropFirst(2).joined(separator: " ")
            return "the other side refuses it (\(reason)); see its log for the cause"
        }
        guard let start = text.firstRange(of: "Error:")?.upperBound else { return text }
        return String(text[start...].drop { $0 == " " }.prefix { $0 != "]" })
    }
}
