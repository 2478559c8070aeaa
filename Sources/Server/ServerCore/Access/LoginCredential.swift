import AviaryJute

/// The `sasl` scheme: an ACL names a client by the user name of its login.
enum LoginCredential {
    /// Whether `id` is valid in an ACL: a name without `@`, `user@realm` or `user/host@realm`.
    ///
    /// No part may contain another `/` or `@`.
    static func isValid(id: ByteString) -> Bool {
        let at = UInt8(ascii: "@"), slash = UInt8(ascii: "/")
        let ats = id.bytes.count { $0 == at }
        guard ats > 0 else { return true }
        guard ats == 1, let place = id.bytes.firstIndex(of: at) else { return false }
        return id.bytes[..<place].count { $0 == slash } <= 1 && !id.bytes[place...].contains(slash)
    }
}
