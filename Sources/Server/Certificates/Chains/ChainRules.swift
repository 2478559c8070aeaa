import Formats
import SwiftASN1
import X509

/// Checks what the certificates of a chain may be used for (RFC 5280, section 6).
///
/// The policy of swift-certificates refuses most constraints of company CAs, even if a chain meets them.
struct ChainRules {
    /// Bits in the first byte of `keyUsage`.
    private enum KeyUse: UInt8 {
        case digitalSignature = 0x80
        case keyEncipherment = 0x20
        case keyAgreement = 0x08
        case keyCertSign = 0x04
    }

    let purpose: CertificateTrust.Purpose
    /// Whether the names of the first certificate will be compared with a host.
    let checksHost: Bool

    /// Returns why a chain with valid signatures is refused; nil if it is accepted.
    ///
    /// The chain begins with the other side's certificate, and ends with one of the trust store.
    func refusal(of chain: [ChainCertificate]) -> String? {
        do {
            if let reason = chain.compactMap(formRefusal).first { return reason }
            if let reason = try useRefusal(of: chain[0]) { return reason }
            for place in chain.indices.dropFirst() {
                if let reason = try issuerRefusal(at: place, chain) { return reason }
                let names = try PermittedNames(
                    of: chain[place], isInTrustStore: place == chain.count - 1,
                    checksHost: checksHost)
                if let reason = try names?.refusal(of: chain[..<place]) { return reason }
            }
            return try RequiredPolicies.refusal(of: chain)
        } catch {
            return "an extension cannot be read: " + PlainText.short("\(error)")
        }
    }

    private func formRefusal(of each: ChainCertificate) -> String? {
        let extensions = each.certificate.extensions
        if each.certificate.version == .v1, !extensions.isEmpty {
            return "\(each.name) has extensions, which version 1 does not allow"
        }
        let known = ChainCertificate.Extension.allCases.map(\.oid)
        return extensions.first { $0.critical && !known.contains($0.oid) }.map {
            "\(each.name) has the unknown critical extension " + PlainText.short("\($0.oid)")
        }
    }

    private func useRefusal(of leaf: ChainCertificate) throws -> String? {
        let isClient = purpose == .client
        if let nodes = try leaf.value(of: .extendedKeyUsage)?.children() {
            let uses = nodes.compactMap { try? ASN1ObjectIdentifier(derEncoded: $0) }
            let wanted: ASN1ObjectIdentifier = [1, 3, 6, 1, 5, 5, 7, 3, isClient ? 2 : 1]
            let anyUse: ASN1ObjectIdentifier = [2, 5, 29, 37, 0]
            guard uses.contains(wanted) || uses.contains(anyUse) else {
                return "its extendedKeyUsage does not contain \(purpose)Auth"
            }
        }
        let uses: [KeyUse] =
            [.digitalSignature, .keyAgreement] + (isClient ? [] : [.keyEncipherment])
        return try allows(leaf, oneOf: uses)
            ? nil : "its keyUsage does not contain digitalSignature"
    }

    private func allows(_ each: ChainCertificate, oneOf uses: [KeyUse]) throws -> Bool {
        guard let node = try each.value(of: .keyUsage) else { return true }
        let bits = try ASN1BitString(derEncoded: node).bytes.first ?? 0
        return uses.contains { bits & $0.rawValue != 0 }
    }

    private func issuerRefusal(at place: Int, _ chain: [ChainCertificate]) throws -> String? {
        let issuer = chain[place]
        // A certificate of version 1 cannot say whether it is a CA. Only a self-signed root counts as
        // one: otherwise every certificate that a CA has signed in that version could issue others.
        if issuer.certificate.version == .v1, place == chain.count - 1, issuer.hasIssued(issuer) {
            return nil
        }
        guard
            case .isCertificateAuthority(let limit) = try issuer.certificate.extensions
                .basicConstraints
        else { return "its issuer is not a certificate authority" }
        if let limit, chain[1..<place].count(where: { !$0.isSelfIssued }) > limit {
            return "the chain is longer than the pathlen of \(issuer.name) allows"
        }
        return try allows(issuer, oneOf: [.keyCertSign])
            ? nil : "its issuer's keyUsage does not contain keyCertSign"
    }
}
