internal import AviaryJute
package import AviaryRecords

// The login with Kerberos. The driver makes and checks the tokens on another thread.

extension SessionMachine {
    /// What a login with Kerberos waits for.
    enum KerberosWait { case ticket, token, check, verdict }

    /// Whether the login waits for the KDC.
    var awaitsTicket: Bool {
        guard case .loggingIn = phase else { return false }
        return kerberosWait == .ticket
    }

    /// Handles the result of the effect `kerberos`.
    package mutating func kerberosStepped(
        _ step: KerberosStep, _ attempt: AttemptID, now: Int64
    ) -> [SessionEffect] {
        guard attempt == self.attempt, case .loggingIn = phase else { return [] }
        var effects: [SessionEffect] = []
        switch step {
        case .send(let token):
            kerberosWait = .token
            sendLoginToken(token, now: now, &effects)
        case .proved(_, let last):
            kerberosWait = .verdict
            sendLoginToken(last, now: now, &effects)
        case .failed(let reason): failKerberos(reason, &effects)
        case .unavailable:
            effects.append(.hangUp)
            leaveServer(now: now, &effects)
        }
        return effects
    }

    /// Handles the server's answer to a token.
    mutating func receivedKerberosReply(
        _ error: ErrorCode, _ token: [UInt8]?, now: Int64, _ effects: inout [SessionEffect]
    ) throws(JuteError) {
        guard kerberosWait == .token || kerberosWait == .verdict else { throw .invalidValue }
        if error == .ok, kerberosWait == .verdict { return serve(now: now, &effects) }
        guard error == .ok, let token else {
            return failKerberos(
                "the server has no Kerberos, or its log says why it refused the ticket", &effects)
        }
        kerberosWait = .check
        effects.append(.kerberos(token, attempt))
    }

    private mutating func failKerberos(_ reason: String, _ effects: inout [SessionEffect]) {
        loginFailure = reason
        end(.authFailed, &effects)
    }
}
