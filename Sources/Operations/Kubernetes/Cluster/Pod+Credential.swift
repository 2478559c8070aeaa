import Ensembles
import Formats
import Messages
import Runtimes
import Specs
import Storage
import SystemCalls

// The administrator's password. The first pod makes it, unless the user has named a Secret.

extension Pod {
    /// The `user:password` in the mounted Secret; nil if the kubelet has not brought one yet.
    func mountedCredential() throws -> String? {
        guard let credentialFile, FileStatus(credentialFile) != nil else { return nil }
        return try CredentialFile.read(credentialFile)
    }

    /// Returns the `user:password` in the Secret, and makes one if it has none.
    func credential(_ api: KubernetesAPI) async throws(LauncherError) -> String {
        let secret = try await api.update(.secrets, secretName) { secret in
            guard secret["data"]?["credential"] == nil else { return [] }
            let made = OperatorCredential.random().authentication
            return [JSONValue.Field("credential", JSONValue(secret: made.utf8))]
        }
        return String((secret.secretText("credential") ?? "").prefix { !$0.isNewline })
    }

    /// Fills the Secret again if a replace has emptied it; returns whether it has.
    func putBack(_ credential: String, _ api: KubernetesAPI) async -> Bool {
        var isLost = false
        let result = try? await api.update(.secrets, secretName) { secret in
            isLost = secret["data"]?["credential"] == nil && !secret.isMarkedFilled
            return isLost ? [JSONValue.Field("credential", JSONValue(secret: credential.utf8))] : []
        }
        return isLost && result != nil
    }

    /// Returns the `user:password` for a command in the pod; nil if it cannot be read.
    package func awaitCredential() -> String? {
        if let mounted = try? mountedCredential() { return mounted }
        return OwnThread("credential").wait { try? await credential(KubernetesAPI()) }
    }
}
