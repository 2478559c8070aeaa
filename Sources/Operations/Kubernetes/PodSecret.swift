import Configuration
import Formats
import Messages
import ServerCore
import ServerHosts

/// Copies the secret between the servers from its Secret into the file that the pod's server follows.
///
/// The annotation `aviary/secret` of the StatefulSet names that Secret. A rollback to a release without
/// secrets removes the annotation, and the pods then turn the secret off before the first one is replaced.
final class PodSecret {
    private static let key = "secret"
    private static let seconds = 5.0

    private let context: PodContext
    private let path: String
    /// The Secret that was read last; nil if the annotation has named none.
    private var source: String?
    /// The last good secret that the Secret has had.
    private var seen: String?
    /// What this process has written into the file.
    private var written: String?
    private var next = 0.0
    private var delay = SecretDelay()
    private(set) var warning: String?

    /// `configuration` is the path of the server's zoo.cfg.
    init(_ context: PodContext, beside configuration: String) {
        (self.context, path) = (context, SecretFile.path(beside: configuration))
    }

    /// Does the work if it is due; without an answer of the API server, the server keeps its secret.
    func pass() async {
        let (cluster, now) = (context.watch.state, context.thread.now)
        guard cluster.isCurrent, let set = cluster.set, set.replicas > 0 else { return }
        let name = set.wishes["secret"]
        guard now >= next || name != source else { return }
        (next, source) = (now + PodSecret.seconds, name)
        do {
            var wanted = SecretFile.off
            if let name { wanted = try await read(name) }
            // The server would not start again with a file that it cannot read.
            let secret = try ServerSecret(wanted, file: name ?? path)
            (seen, warning) = (wanted, nil)
            let backup =
                name == nil || set.wishes["backup"] == nil ? nil : context.volume.backupNote
            guard wanted != written, !delay.holds(secret, for: backup, now: now) else { return }
            try LauncherFile.write(wanted + "\n", to: path)
            written = wanted
        } catch {
            warning = "the secret between the servers does not follow its Secret: \(error)"
        }
    }

    /// Returns the secret, after it has filled an empty Secret.
    private func read(_ name: String) async throws -> String {
        let object = try await context.api.update(.secrets, name) { object in
            guard object["data"]?[PodSecret.key] == nil else { return [] }
            // A user empties the Secret to get a new secret. A tool that replaces it means no change.
            let kept = object.isMarkedFilled || seen == SecretFile.off ? nil : seen
            let text = kept ?? SecretFile.random()
            return [JSONValue.Field(PodSecret.key, JSONValue(secret: text.utf8))]
        }
        return object.secretText(PodSecret.key) ?? ""
    }
}
