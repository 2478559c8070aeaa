import Configuration
import EnsemblePlan
package import Messages
import ServerCore
import ServerHosts
import Specs

/// Replaces the secrets of a running ensemble without a restart; the caller holds the lock of changes.
///
/// Each rotation first saves the new value. If the servers do not all have the saved one, an earlier
/// rotation was interrupted, and the next call continues that one.
package struct SecretRotation {
    private var ensemble: ManagedEnsemble
    private let tell: (Message) -> Void

    package init(_ folder: EnsembleFolder, tell: @escaping (Message) -> Void) throws {
        ensemble = try ManagedEnsemble(folder)
        self.tell = tell
    }

    /// Gives the servers a new secret, or turns it off; `awaitSecret` tells when they are done.
    package mutating func changeServersSecret(isOff: Bool) throws -> ManagedEnsemble {
        guard !ensemble.hasOwnSecretFile else {
            throw LauncherError(
                .misused,
                "the spec names a file in \(SecretFile.key). Write the new secret, or the word off, into "
                    + "that file on each host")
        }
        var next: String? = SecretFile.off
        if !isOff {
            try requireAllRunning()
            let answers = ensemble.secretAnswers()
            if let old = answers.first(where: { $0.hasAnswered && !$0.knowsSecrets }) {
                throw LauncherError(
                    "server \(old.server) runs a release without secrets. To upgrade it: \(run: .roll)"
                )
            }
            let isOpen =
                !ensemble.isSecretOff && ensemble.state.secret != nil
                && answers.contains { $0.phase != .complete }
            if isOpen {
                tell(
                    "An earlier change of the secret is not complete, so this command continues it."
                )
            }
            next = isOpen ? ensemble.state.secret : SecretFile.random()
        }
        try ensemble.folder.store.update { $0.secret = next }
        try ensemble.shareSecret()
        return ensemble
    }

    /// Gives the administrator a new password, which the servers learn by a reload.
    package mutating func changePassword() throws {
        let key = OperatorCredential.digestKey
        guard
            !(ensemble.spec.config + ensemble.spec.servers.flatMap(\.config)).contains(where: {
                $0.key == key
            })
        else {
            throw LauncherError(
                .misused, "the spec sets \(key). Change it there, then type: \(run: .apply, "SPEC")"
            )
        }
        try requireAllRunning()
        let pending = ensemble.servers.flatMap(\.pendingChanges)
        guard !ensemble.hasOpenChange, pending.allSatisfy({ $0.key == key }) else {
            throw LauncherError("another change is not complete. Continue it first: \(run: .apply)")
        }
        if pending.isEmpty {
            ensemble.state = try ensemble.folder.store.update { $0.credential = .random() }
        } else {
            tell("An earlier change of the password is not complete, so this command continues it.")
        }
        for server in ensemble.servers where !server.pendingChanges.isEmpty {
            try server.reload()
            guard server.pendingChanges.isEmpty else {
                throw LauncherError(
                    "server \(server.server.id) has not taken the new password. To restart it with that: \(run: .apply)"
                )
            }
        }
    }

    private func requireAllRunning() throws {
        try SharedRecord(ensemble.folder).requireEnoughHosts()
        guard let down = ensemble.servers.first(where: { ServerProcess($0).pid == nil }) else {
            return
        }
        throw LauncherError(
            .unreachable,
            "nothing was changed, because server \(down.server.id) is down. Start it: "
                ++ "\(run: .start, down.server.id). Or replace it: \(run: .replace, down.server.id)"
        )
    }
}
