// The credential that may change the members: every user who can read its file has this right.

import AviaryJute
import AviaryRecords
internal import EnsemblePlan
package import Messages
internal import ServerCore
internal import ServerHosts
import Storage

/// The name and the random password of the ensemble's operator.
///
/// The password stays in the ensemble's folder. Servers get only its digest, so a zoo.cfg gives its
/// readers no rights, and `skipACL` is never needed.
package struct OperatorCredential: Equatable, Sendable {
    /// `super:PASSWORD`, in the format of the scheme `digest`.
    package let authentication: String

    /// The zoo.cfg key for the digest.
    static let digestKey = ObservedServer.operatorDigestKey

    /// Creates a value for an existing credential.
    package init(authentication: String) { self.authentication = authentication }

    init?(file text: String) {
        authentication = String(text.prefix { !$0.isNewline })
        guard authentication.contains(":") else { return nil }
    }

    /// Returns a new credential with 192 random bits.
    package static func random() -> OperatorCredential {
        let digits = (0..<24).map { _ in
            let byte = UInt8.random(in: .min ... .max)
            return String(byte >> 4, radix: 16) + String(byte & 15, radix: 16)
        }
        return OperatorCredential(authentication: "super:" + digits.joined())
    }

    /// The digest of the credential, which is all that servers know.
    package var digest: String {
        DigestCredential.identity(of: Array(authentication.utf8)).id.description
    }
}

extension EnsembleState {
    /// Whether the credential's file was deleted, so that the members cannot be changed.
    package var isCredentialLost: Bool { credential == nil && identity != nil && spec != nil }

    /// The command that replaces a lost credential.
    package var credentialRemedy: Remedy { Remedy(.apply, ["--ensemble", name]) }
}
