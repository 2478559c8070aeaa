import AviaryRecords
import Configuration

/// What a replica knows of the secret between servers.
struct ReplicaSecret {
    var state = SecretState()
    /// When every session that had a former password has reconnected or expired.
    var formerPasswordsEnd: Int64?
    /// The extra time that a disconnected client may need to find a server.
    var searchMilliseconds: Int32 = 0
    var warnings: [StandingWarning] = []
}

extension Replica {
    /// Takes a new state of the secret.
    ///
    /// A client gets its password only when it connects, so a new secret closes all connections.
    package func adopt(_ new: SecretState, _ now: Moment) {
        self.now = now
        let old = exchange(&secret.state, with: new)
        if old.report != new.report { awaitNewPasswords() }
        guard old.used != new.used else { return }
        if secret.searchMilliseconds > 0 { prolongSessions(by: secret.searchMilliseconds, now) }
        let connected = clients.sorted.filter { $0.state == .established }
        for connection in connected { close(connection) }
        if !connected.isEmpty { settle() }
    }

    /// Whether this server turns its secret off, and some members may still use it.
    package var isOpening: Bool { secret.state.wanted == .off && secret.state.phase < .required }

    /// Sets the extra time that clients get when a new secret disconnects them.
    package func allowSearch(milliseconds: Int32) { secret.searchMilliseconds = milliseconds }

    /// Gives the clients time to reconnect; it begins anew with each role, as the timeouts of sessions do.
    func awaitNewPasswords() {
        secret.formerPasswordsEnd = nil
        guard secret.state.phase == .required, role != .looking else { return }
        let knowsAllSessions = isPrimary && !makesLocalSessions
        let timeout = knowsAllSessions ? sessions.timeouts.values.max() ?? 0 : settings.timeoutMax
        secret.formerPasswordsEnd = now.monotonicMilliseconds + 2 * Int64(timeout)
    }

    package func haveFormerPasswordsExpired(_ now: Moment) -> Bool {
        guard let end = secret.formerPasswordsEnd else { return false }
        return end + Int64(secret.searchMilliseconds) <= now.monotonicMilliseconds
    }

    /// Takes the reasons why the server does not have the secret in its file, and logs new ones.
    package func examined(secret problems: [String]) {
        let warnings = problems.map { StandingWarning($0) }
        for each in warnings where !secret.warnings.contains(each) {
            log(.warning, "Secret: " + each.text)
        }
        secret.warnings = warnings
    }

    /// The state of the secret, and whether any program can act as a server at this one.
    var secretSamples: [MetricSample] {
        let keys = settings.keys
        let isClosed =
            settings.quorum == nil || !secret.state.accepts(ServerSecret.off.id)
            || keys.quorumLogin.isDemanded
            || keys.usesQuorumTLS && !keys.isQuorumPortUnified
                && keys.quorumTLS.peerCertificate == .need
        return [
            MetricSample("secret_id", .text(secret.state.wanted.name)),
            MetricSample("secret_phase", .text(secret.state.phase.rawValue)),
            MetricSample("quorum_ports", .text(isClosed ? "closed" : "open")),
        ]
    }
}
