internal import Configuration
import EnsemblePlan
internal import ServerHosts
package import Specs

extension EnsembleSpec {
    /// The key with which every server would refuse the launcher's login; nil if a server accepts it.
    package var keyThatLocksLauncherOut: String? {
        let keys = ServerFolder.all(of: self, in: "/").map { folder -> String? in
            let (settings, key) = (folder.settings, ObservedServer.admissionKey)
            if !settings.access.digestEnabled { return "DigestAuthenticationProvider.enabled" }
            let isRefused =
                settings.entries.contains { $0.key == key } && !settings.access.admitsSuperUser
            return isRefused && folder.requiresOtherLogin ? key : nil
        }
        return keys.contains(nil) ? nil : keys.first ?? nil
    }
}
