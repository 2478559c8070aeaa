import SwiftASN1
import X509

/// Checks what certificates may be used for.
struct CertificateUsePolicy: VerifierPolicy, Sendable {
    let verifyingCriticalExtensions: [ASN1ObjectIdentifier] = [
        .X509ExtensionID.extendedKeyUsage, .X509ExtensionID.keyUsage,
        // Names are compared after this check, and every certificate policy is accepted.
        .X509ExtensionID.subjectAlternativeName, [2, 5, 29, 32],
    ]
    private let purpose: CertificateTrust.Purpose

    init(_ purpose: CertificateTrust.Purpose) { self.purpose = purpose }

    func chainMeetsPolicyRequirements(chain: UnverifiedCertificateChain) -> PolicyEvaluationResult {
        do {
            let wanted: ExtendedKeyUsage.Usage = purpose == .client ? .clientAuth : .serverAuth
            if let uses = try chain.leaf.extensions.extendedKeyUsage,
                !uses.contains(wanted), !uses.contains(.any)
            {
                let name = purpose == .client ? "clientAuth" : "serverAuth"
                return .failsToMeetPolicy(reason: "its extendedKeyUsage does not contain \(name)")
            }
            if let uses = try chain.leaf.extensions.keyUsage, !uses.digitalSignature,
                !uses.keyAgreement, purpose == .client || !uses.keyEncipherment
            {
                return .failsToMeetPolicy(reason: "its keyUsage does not contain digitalSignature")
            }
            // Name constraints do not cover a host name in the subject.
            let names = try chain.leaf.extensions.subjectAlternativeNames
            if names == nil, CertificateNames(chain.leaf).hosts.contains(where: isHostName),
                try chain.dropFirst().contains(where: { try $0.extensions.nameConstraints != nil })
            {
                return .failsToMeetPolicy(
                    reason:
                        "its issuer may only issue certificates for certain names, so it needs a "
                        + "subjectAlternativeName")
            }
            for issuer in chain.dropFirst() {
                if let uses = try issuer.extensions.keyUsage, !uses.keyCertSign {
                    return .failsToMeetPolicy(
                        reason: "its issuer's keyUsage does not contain keyCertSign")
                }
                // A certificate of version 1 cannot say whether it is a certificate authority.
                // Otherwise every certificate that an authority has signed in that version could
                // issue others. Only a self-signed root may.
                if issuer.version == .v1, !isRoot(issuer) || issuer != chain.last {
                    return .failsToMeetPolicy(reason: "its issuer is not a certificate authority")
                }
            }
            return .meetsPolicy
        } catch {
            return .failsToMeetPolicy(reason: "an extension cannot be read: \(error)")
        }
    }

    private func isHostName(_ text: String) -> Bool {
        text.utf8.allSatisfy {
            (0x61...0x7a).contains($0 | 0x20) || (0x30...0x39).contains($0)
                || "-._*".utf8.contains($0)
        }
    }

    private func isRoot(_ certificate: Certificate) -> Bool {
        certificate.subject == certificate.issuer
            && certificate.publicKey.isValidSignature(certificate.signature, for: certificate)
    }
}
