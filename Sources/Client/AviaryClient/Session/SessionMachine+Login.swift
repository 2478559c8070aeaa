internal import AviaryDigestMD5
internal import AviaryJute
internal import AviaryRecords

// The login with SASL DIGEST-MD5. It comes before all other requests of a connection, so that the
// server performs them for the right user.

extension SessionMachine {
    /// The names that every ZooKeeper server uses in logins of clients.
    private static let realm = "zk-sasl-md5"
    private static let uri = "zookeeper/zk-sasl-md5"

    /// Asks the server for its challenge, or the driver for a Kerberos ticket.
    mutating func beginLogin(now: Int64, _ effects: inout [SessionEffect]) {
        phase = .loggingIn(deadline: now + dialPatience)
        guard settings.login?.kerberos == nil else {
            kerberosWait = .ticket
            return effects.append(.kerberos(nil, attempt))
        }
        loginAnswer = nil
        sendLoginToken([], now: now, &effects)
    }

    mutating func sendLoginToken(
        _ token: [UInt8], now: Int64, _ effects: inout [SessionEffect]
    ) {
        var writer = JuteWriter()
        writer.writeBuffer(token)
        loginXid = nextXid()
        effects.append(.send(Self.frame(loginXid, .sasl, writer.copyBytes())))
        lastSent = now
    }

    /// Handles a frame during the login.
    ///
    /// A server without logins answers without a token.
    mutating func receivedLoginReply(
        _ frame: [UInt8], now: Int64, _ effects: inout [SessionEffect]
    ) throws(JuteError) {
        let bytes = frame.rawSpan
        var reader = JuteReader(bytes)
        let header = try ReplyHeader(from: &reader)
        guard header.xid == loginXid else { throw .invalidValue }
        guard kerberosWait == nil else {
            let token = header.error == .ok ? try reader.readBuffer() : nil
            return try receivedKerberosReply(header.error, token, now: now, &effects)
        }
        guard header.error == .ok, let token = try reader.readBuffer(), let login = settings.login
        else { return end(.authFailed, &effects) }
        if let loginAnswer {
            guard loginAnswer.isProved(by: token) else { return end(.authFailed, &effects) }
            self.loginAnswer = nil
            return serve(now: now, &effects)
        }
        let answer = DigestMD5Answer(
            to: token, user: login.user, password: login.password, realm: Self.realm,
            uri: Self.uri, cnonce: nonces.next())
        guard let answer else { return end(.authFailed, &effects) }
        loginAnswer = answer
        sendLoginToken(answer.token, now: now, &effects)
    }
}
