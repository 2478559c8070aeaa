import AviaryRecords
import Formats
import Quorum

/// The answer to a health probe, and its reason.
package struct ServerCondition: Equatable, Sendable {
    /// Whether the probe succeeds.
    package let isGood: Bool
    /// The reason, in one line.
    package let reason: String
}

extension Replica {
    /// The faults of this server's disk, process and links.
    var symptoms: [String] { peer?.symptoms(now: now.monotonicMilliseconds) ?? [] }

    /// The same, after the reason why this server has no leader.
    private var diagnosis: [StandingWarning] {
        let symptoms = symptoms.map { StandingWarning($0) }
        guard role == .looking, let peer else { return symptoms }
        return [
            emptyVotersWarning ?? StandingWarning(peer.obstacle(now: now.monotonicMilliseconds))
        ]
            + symptoms
    }

    /// The diagnosis in the form of `mntr`, which a server without a leader does not answer.
    ///
    /// The former histories follow it, because the default whitelist has no `mntr`.
    var diagnosisText: String {
        let all = diagnosis
        let samples =
            samples(of: all, kind: "health") + samples(of: formerHistoryWarnings, kind: "former")
            + samples(of: secret.warnings, kind: "secret") + secretSamples
        return "zk_health_early_warnings\t\(all.count)\n"
            + samples.flatMap(\.keysAndValues).map { "zk_\($0.key)\t\($0.value.plainText)\n" }
            .joined()
    }

    /// Returns whether the server makes progress.
    ///
    /// The caller runs on the event loop of the server, so an answer proves that the loop is
    /// running.
    package func liveness(_ now: Moment) -> ServerCondition {
        self.now = now
        guard role != .failed else {
            return ServerCondition(isGood: false, reason: "not alive: it has failed and will exit")
        }
        return ServerCondition(isGood: true, reason: "alive")
    }

    /// Returns whether clients should use this server: it belongs to a quorum and is up to date.
    package func readiness(_ now: Moment) -> ServerCondition {
        self.now = now
        // A sick server stays ready while it serves: the others may be as sick.
        let causes = diagnosis.map { "; \($0.text)" }.joined()
        switch role {
        case .failed: return ServerCondition(isGood: false, reason: "not ready: it has failed")
        case .standalone: return ServerCondition(isGood: true, reason: "ready: standalone")
        case .looking:
            let phase = peer?.status.phase ?? .election
            return ServerCondition(
                isGood: false,
                reason: "not ready: no quorum yet, in \(phase.rawValue), zxid \(lastZxid)\(causes)")
        case .leading, .following, .observing:
            let phase = peer?.status.phase ?? .election
            return ServerCondition(
                isGood: phase == .broadcast,
                reason: phase == .broadcast
                    ? "ready: \(report.modeName)\(causes)"
                    : "not ready: \(report.modeName), in \(phase.rawValue)")
        }
    }
}
