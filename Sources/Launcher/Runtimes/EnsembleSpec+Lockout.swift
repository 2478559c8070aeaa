internal import Configuration
internal import ServerHosts
package import Specs

extension EnsembleSpec {
    /// The key with which every server would refuse the launcher's login; nil if a server accepts it.
    package var keyThatLocksLauncherOut: String? {
        let keys = ServerFolder.all(of: self, in: "/").map { folder -> String? in
            let access = ServerConfiguration.parse(folder.configurationText, file: "zoo.cfg")
                .configuration.access
            if access.requiresLogin { return "sessionRequireClientSASLAuth" }
            if !access.digestEnabled { return "DigestAuthenticationProvider.enabled" }
            // Every client has a credential of the scheme ip.
            let schemes = access.schemesRequired
            let isAdmitted = schemes.isEmpty || schemes.contains("digest") || schemes.contains("ip")
            return isAdmitted ? nil : "enforce.auth.schemes"
        }
        return keys.contains(nil) ? nil : keys.first ?? nil
    }
}
