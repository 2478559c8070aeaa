/// The result of one step of a login with Kerberos (SASL GSSAPI, RFC 4752).
///
/// A driver gets it from the Kerberos library, and passes it to a machine.
package enum KerberosStep: Equatable, Sendable {
    /// The other side must answer this token.
    case send([UInt8])
    /// The other side has proved that it has this name.
    ///
    /// The side that logs in must still send its `last` token.
    case proved(String, last: [UInt8] = [])
    /// The login has failed, for this reason.
    case failed(String)
    /// The login cannot be made now, for this reason; a later one may succeed.
    case unavailable(String)

    /// The longest token in bytes.
    ///
    /// A ticket of Active Directory lists all groups of its user.
    package static let tokenSizeMax = 65_536

    /// Whether the first token of a login is one of Kerberos.
    ///
    /// No packet names the mechanism. DIGEST-MD5 begins with an empty token.
    package static func isOpening(_ token: [UInt8]) -> Bool { token.first == 0x60 }
}
