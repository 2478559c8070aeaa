// The launcher's side of `ReloadFiles`.

import Configuration
package import EnsemblePlan
import Messages
import Specs
import Storage
import SystemCalls

extension ServerFolder {
    private var reloadFiles: ReloadFiles { ReloadFiles(beside: configurationPath) }

    private func text(at path: String) -> String? {
        ((try? AtomicFile.read(path, in: fileSystem)) ?? nil).map(FileText.decode)
    }

    private var loginText: String? {
        (spec.config + server.config).last { $0.key == "java.security.auth.login.config" }
            .flatMap { $0.value.hasPrefix("/") ? text(at: $0.value) : nil }
    }

    /// Returns the changes of the running server if it needs no restart for them; else nil.
    ///
    /// They are the `pending` ones, and those in its JAAS file.
    package func reloadable(_ pending: [SettingChange]) -> [SettingChange]? {
        let logins = loginText
        guard !pending.isEmpty || logins != nil, pending.allSatisfy(\.isLive),
            let offer = text(at: reloadFiles.offer),
            // Other changes hide the mark of a roll.
            text(at: stampPath)?.contains("roll=\(server.rollMark ?? "")\n") == true
        else { return nil }
        let hasNewUsers = logins.map { ReloadFiles.checksum(of: $0) != offer } ?? false
        return pending + (hasNewUsers && !offer.isEmpty ? [.logins] : [])
    }

    /// Lets the next change restart the server, unless it offers to reload again.
    package func forgetReloadOffer() { try? fileSystem.remove(reloadFiles.offer) }

    /// Gives the running server its desired settings; a server that does not answer must restart.
    package func reload() throws {
        let names = reloadFiles
        try? fileSystem.remove(names.refusal)
        defer {
            for path in [names.request, names.logins, names.refusal] {
                try? fileSystem.remove(path)
            }
        }
        if spec.runtime == .docker, let loginText {
            try LauncherFile.write(loginText, to: names.logins, in: fileSystem)
        }
        // If this command dies now, the next one must not trust the old values.
        let old = text(at: stampPath) ?? ""
        let unknown = pendingChanges.map { "\($0.key)=unknown\n" }.joined()
        try LauncherFile.write(old + unknown, to: stampPath, in: fileSystem)
        try LauncherFile.write(configurationText, to: names.request, in: fileSystem)
        for _ in Attempts(seconds: 15, pause: 10) {
            guard try !fileSystem.exists(names.request) else { continue }
            if let refusal = text(at: names.refusal) {
                try LauncherFile.write(old, to: stampPath, in: fileSystem)
                throw LauncherError(.wrong, "server \(server.id) keeps its settings: \(refusal)")
            }
            // A server that has restarted meanwhile has dropped the request.
            guard !editedKeys.contains(where: LiveKeys.contains) else { return }
            return try LauncherFile.write(stamp, to: stampPath, in: fileSystem)
        }
        // This is no live key, so the next step is a restart.
        try LauncherFile.write(old + unknown + "reload=unanswered\n", to: stampPath, in: fileSystem)
    }
}

extension SettingChange {
    fileprivate var isLive: Bool {
        // Heartbeats that were off begin only with a new leader.
        if key.hasSuffix("aviary.leaderTimeoutMs"), let old {
            return Int(old).map((1..<10_000).contains) ?? false
        }
        // The launcher's own sessions depend on the digest.
        return LiveKeys.contains(key) && key != ObservedServer.operatorDigestKey
    }
}
