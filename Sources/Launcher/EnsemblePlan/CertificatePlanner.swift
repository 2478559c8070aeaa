/// Decides on the next steps of a renewal, or of a replacement of the CA.
///
/// It has no memory, and believes only the certificates that running servers show. A replacement has
/// three phases: the servers trust both CAs, they show certificates of the new one, and they trust only
/// the new one. Each phase gives every server a new certificate, and the next one begins only when all
/// servers show theirs. So any two servers trust each other, wherever the launcher is interrupted.
package enum CertificatePlanner {
    /// The observed state of one holder of a certificate.
    package enum Holder: Equatable, Sendable {
        /// Its files are missing, of another phase, or due for renewal.
        case outdated
        /// Its files are right, but it runs and does not show that certificate.
        case notShown
        /// Its host does not answer.
        case unreachable
        case current
    }

    /// Holders are named by their places in the observation.
    package enum Decision: Equatable, Sendable {
        case issue([Int])
        case wait([Int])
        case beginNextPhase
        case done
    }

    /// Returns the next step; with `isFinishing`, the operator wants a replacement to go to its end.
    ///
    /// No holder delays the renewal of another one.
    package static func decide(_ holders: [Holder], isFinishing: Bool) -> Decision {
        let outdated = holders.indices.filter { holders[$0] == .outdated }
        guard outdated.isEmpty else { return .issue(outdated) }
        let late = holders.indices.filter { holders[$0] != .current }
        guard late.isEmpty else { return .wait(late) }
        return isFinishing ? .beginNextPhase : .done
    }
}
