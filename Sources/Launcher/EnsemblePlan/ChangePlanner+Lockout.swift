import AviaryRecords
package import Messages

// Changes while the servers give the launcher no session. The launcher can still start and stop
// servers, so a change of the settings that lock it out must never wait for a session.

extension ChangePlanner {
    /// Restarts the servers whose new settings may admit the launcher, before any step that needs a
    /// session.
    func endLockout() -> ChangeDecision? {
        guard let lockout = view.lockout else { return nil }
        return restart { $0.isRunning && (lockout == .noSession || $0.changesLogins) }
    }

    /// Refuses a change of the members that the leader would refuse, before a new server starts.
    func requireLogin() -> ChangeDecision? {
        let wanted = goal.members
        let isSame =
            wanted.members == committed.members && wanted.groups == committed.groups
            && wanted.weights == committed.weights
        guard view.lockout == .loginRefused, !isSame else { return nil }
        return .blocked(
            reason: "the members cannot be changed: \(RefusedLogin.reason)",
            advice: RefusedLogin.advice)
    }
}

/// The words of all messages about servers that refuse the launcher's login.
package enum RefusedLogin {
    /// What has happened, for the middle of a sentence.
    package static let reason =
        "the servers refuse aviary's login, which is a digest password (see "
        + "sessionRequireClientSASLAuth, enforce.auth.schemes, aviary.admitSuperUser and "
        + "DigestAuthenticationProvider.enabled in their settings)"
    /// The command that helps, for an ensemble that aviary has started.
    package static let advice: Message =
        "\(run: .apply, "SPEC"), after you took that key out of the spec"
}
