// Logins between servers: the keys `quorum.auth.*`.

/// The settings of zoo.cfg for logins between servers.
///
/// Three rolling restarts turn them on without an interruption. First all servers know the
/// passwords (`enableSasl`), then all log in when they dial (`learnerRequireSasl`), then all
/// require a login (`serverRequireSasl`).
package struct QuorumLogin: Equatable, Sendable {
    package var isEnabled = false
    package var logsIn = false
    package var isDemanded = false
    package var learnerSection = "QuorumLearner"
    package var serverSection = "QuorumServer"

    package init() {}

    /// Returns the first contradiction between the settings; nil if there is none.
    func check() -> String? {
        if logsIn || isDemanded, !isEnabled {
            let key = logsIn ? "learnerRequireSasl" : "serverRequireSasl"
            return "quorum.auth.\(key)=true needs quorum.auth.enableSasl=true"
        }
        // With other settings, the servers of one ensemble would refuse each other.
        if isDemanded, !logsIn {
            return "quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true"
        }
        return nil
    }
}

extension ServerConfigurationParser {
    /// Checks the settings together, after all keys have been read.
    mutating func checkQuorumLogin() {
        guard let problem = configuration.quorumLogin.check() else { return }
        error(
            problem,
            properties["quorum.auth.serverRequireSasl"]
                ?? properties["quorum.auth.learnerRequireSasl"])
    }
}
