// The secret by which the servers know each other. The launcher only gives each server the file; the
// servers agree among themselves when to require it (`SecretChange`).

import Configuration
package import Messages
package import ServerCore
package import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

extension ServerFolder {
    private var secretPath: String { SecretFile.path(beside: configurationPath) }

    /// The secret in the file beside zoo.cfg; nil if there is none.
    package func secret() throws -> String? {
        try LauncherFile.text(secretPath, in: fileSystem)?.filter { !$0.isWhitespace }
    }

    /// Writes that file, which a running server reads within a second.
    package func write(secret new: String) throws {
        // A copy that cannot be read is replaced.
        guard (try? secret()) != new else { return }
        try LauncherFile.write(new + "\n", to: secretPath, in: fileSystem)
    }
}

/// What one server says about its secret.
package struct SecretAnswer: Sendable {
    package let server: Int
    /// False if it is down, or does not answer.
    package let hasAnswered: Bool
    /// How far it is with the ensemble's present secret; nil if it does not have that one.
    package let phase: SecretPhase?
    /// False for a release that knows no secret.
    package let knowsSecrets: Bool
}

extension ManagedEnsemble {
    package var isSecretOff: Bool { state.secret == SecretFile.off }

    /// Whether the spec names a file of the operator's own, which the launcher leaves alone.
    package var hasOwnSecretFile: Bool {
        (spec.config + spec.servers.flatMap(\.config)).contains { $0.key.hasSuffix(SecretFile.key) }
    }

    /// Gives the secret to every server whose host answers; an ensemble without one gets one.
    package mutating func shareSecret() throws {
        state = try folder.store.update { $0.ensureSecret() }
        guard let secret = state.secret else { return }
        servers.connect()
        for server in servers where server.host.problem == nil {
            if try server.fileSystem.exists(server.path) { try server.write(secret: secret) }
        }
    }

    package func secretAnswers() -> [SecretAnswer] {
        let wanted = try? ServerSecret(state.secret ?? SecretFile.off, file: "")
        let servers = servers
        return zip(servers, ProbeAddress.ask("srvr?aviary?", servers.map(\.clientPlace))).map {
            server, text in
            let figures = ServerFigures(text)
            let knowsSecrets = figures["zk_secret_id"] != nil
            let phase: SecretPhase? =
                knowsSecrets
                ? figures["zk_secret_id"] == wanted?.name
                    ? SecretPhase(rawValue: figures["zk_secret_phase"] ?? "") : nil
                : text != nil && wanted == .off ? .complete : nil
            return SecretAnswer(
                server: server.server.id, hasAnswered: text != nil, phase: phase,
                knowsSecrets: knowsSecrets)
        }
    }

    /// Waits briefly until the servers require the secret; returns why a running one does not.
    package func awaitRequiredSecret() -> Message? {
        guard !isSecretOff, !hasOwnSecretFile, let reason = awaitSecret(.required, seconds: 10)
        else { return nil }
        return secretAnswers().contains { $0.hasAnswered && $0.phase ?? .accepted < .required }
            ? reason : nil
    }

    /// Waits briefly until no server uses its former secret.
    package func awaitSecretOff() { _ = awaitSecret(.required, seconds: 10) }

    /// Waits until all servers have reached a phase with the present secret; returns why they have not.
    package func awaitSecret(
        _ goal: SecretPhase, seconds: Double, while goesOn: () -> Bool = { true }
    ) -> Message? {
        let end = MonotonicClock.seconds() + seconds
        while true {
            let late = secretAnswers().filter { $0.phase.map { $0 < goal } ?? true }
            guard let first = late.first else { return nil }
            if let old = late.first(where: { $0.hasAnswered && !$0.knowsSecrets }) {
                return
                    "server \(old.server) runs a release without secrets. To upgrade it: \(run: .roll)"
            }
            let isLate = MonotonicClock.seconds() > end || !goesOn()
            let silent = servers.first { server in
                late.contains { $0.server == server.server.id && !$0.hasAnswered }
                    && (isLate || ServerProcess(server).pid == nil)
            }
            if let id = silent?.server.id {
                return
                    "server \(id) does not answer. The servers go on by themselves when it is back"
            }
            if isLate {
                return first.phase == .required
                    ? "sessions may still have their former passwords. The servers go on by themselves"
                    : "server \(first.server) has not got further in \(Int(seconds)) s. To see why: \(run: .doctor)"
            }
            MonotonicClock.sleep(milliseconds: goal == .complete ? 100 : 10)
        }
    }
}

extension EnsembleState {
    mutating func ensureSecret() { secret = secret ?? SecretFile.random() }
}
