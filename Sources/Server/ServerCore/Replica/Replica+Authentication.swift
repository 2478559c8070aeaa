import AviaryDigestMD5
import AviaryJute
import AviaryRecords
import Configuration
import PasswordSealing
import Storage
import Tree

// Authentication of connections. `auth` and `sasl` requests are answered at once: their replies may
// overtake the replies to earlier requests, and their zxid is 0.

extension Replica {
    func receivedAuthentication(
        _ xid: Xid, _ reader: inout JuteReader, _ connection: Connection
    ) {
        var added: [Identity]?
        if let packet = try? AuthPacket(from: &reader) {
            if packet.scheme == "ensemble", settings.access.providers.contains(.ensemble) {
                guard isNameOfEnsemble(packet.auth) else { return close(connection) }
                added = []
            } else if packet.scheme == "x509" {
                // The handshake has proved all that a certificate can prove.
                added = connection.credentials.contains { $0.scheme == "x509" } ? [] : nil
            } else if packet.scheme == "ip", packet.auth == PasswordKey.question {
                let key = connection.passwordKey ?? PasswordKey()
                connection.passwordKey = key
                return answerLogin(xid, .ok, key.publicKey, connection)
            } else if packet.scheme == ByteString(PasswordKey.scheme) {
                added = access.authenticate(
                    scheme: "digest",
                    authentication: connection.passwordKey?.open(packet.auth ?? []),
                    address: connection.address)
            } else {
                added = access.authenticate(
                    scheme: packet.scheme ?? "", authentication: packet.auth,
                    address: connection.address)
            }
        }
        guard let added else {
            statistics.authenticationFailures += 1
            return refuse(xid, .authFailed, connection)
        }
        guard adopt(added, connection) else {
            statistics.authenticationFailures += 1
            return refuse(xid, .authFailed, connection)
        }
        connection.output.writeReply(xid, zxid: .zero, .ok)
        output.mark(connection)
    }

    /// Whether the client asked for this ensemble, or named none.
    ///
    /// If it named another ensemble, the server disconnects it without an answer, so that it tries
    /// another server.
    private func isNameOfEnsemble(_ name: [UInt8]?) -> Bool {
        let known = settings.access.ensembleNames
        guard let name, !name.isEmpty, !known.isEmpty else { return true }
        return known.contains { Array($0.utf8) == name }
    }

    /// The most identities of a connection, and the most bytes of all of them.
    ///
    /// Every request to the leader carries the identities, and every permission is checked against
    /// each of them. A client has one or two.
    static var identityCountMax: Int { 100 }
    static var identitiesSizeMax: Int { 64 << 10 }

    /// Adds the identities to the connection.
    ///
    /// Returns false if it would then have too many.
    private func adopt(_ identities: [Identity], _ connection: Connection) -> Bool {
        let new = identities.filter { !connection.credentials.contains($0) }
        let all = connection.credentials + new
        let size = all.reduce(0) { $0 + $1.scheme.count + $1.id.count }
        guard all.count <= Replica.identityCountMax, size <= Replica.identitiesSizeMax else {
            return false
        }
        (connection.credentials, connection.isAdmitted) = (all, false)
        if connection.state == .established, new.contains(where: { $0.scheme != "ip" }) {
            record(.authenticated, connection)
        }
        return true
    }

    /// Handles one step of a SASL login.
    ///
    /// If no logins are configured, the reply has a null token, and the client continues without a
    /// login.
    func receivedLoginToken(
        _ xid: Xid, _ reader: inout JuteReader, _ connection: Connection
    ) {
        let token = try? reader.readBuffer()
        if isForKerberos(token ?? [], connection) {
            return receivedKerberosToken(xid, token ?? [], connection)
        }
        var exchange = connection.login ?? DigestMD5Exchange()
        defer { connection.login = exchange }
        do {
            guard let token else { throw DigestMD5Exchange.Failure() }
            guard let logins = settings.access.logins else {
                return answerLogin(xid, .ok, nil, connection)
            }
            let success = try exchange.received(token, logins: logins) { nonces.next() }
            if let user = success.user, !adoptLogin(user, connection) {
                throw DigestMD5Exchange.Failure()
            }
            answerLogin(xid, .ok, success.token, connection)
        } catch {
            failLogin(xid, connection)
        }
    }

    /// Gives the connection the rights of a user; returns false if it has too many identities.
    func adoptLogin(_ user: ByteString, _ connection: Connection) -> Bool {
        var added = [Identity(scheme: "sasl", id: user)]
        if settings.access.superUsers.contains(where: { ByteString($0) == user }) {
            added.append(Identity(scheme: "super", id: ""))
        }
        return adopt(added, connection)
    }

    func failLogin(_ xid: Xid, _ connection: Connection) {
        statistics.authenticationFailures += 1
        if settings.access.allowsFailedLogins, !access.requiresLogin {
            return answerLogin(xid, .ok, nil, connection)
        }
        answerLogin(
            xid, access.requiresLogin ? .sessionClosedRequireAuth : .authFailed, nil, connection)
        close(connection)
    }

    func answerLogin(
        _ xid: Xid, _ code: ErrorCode, _ token: [UInt8]?, _ connection: Connection
    ) {
        let start = connection.output.beginReply(xid, zxid: .zero, code)
        connection.output.writeBuffer(token)
        connection.output.endFrame(start)
        output.mark(connection)
    }

    /// Whether the client has authenticated as the settings require.
    ///
    /// If not, it gets an error and is disconnected.
    func isAdmitted(
        _ xid: Xid, _ type: OpCode, _ reader: borrowing JuteReader, _ connection: Connection
    ) -> Bool {
        let hasLogin = access.admits(connection.credentials)
        if hasLogin, policyAdmits(type, reader, connection) { return true }
        // Some clients do not survive the newer code, and Apache ZooKeeper has no applications.
        let isNewer = !hasLogin || settings.keys.sendsNewerErrorCodes
        let code: ErrorCode = isNewer ? .sessionClosedRequireAuth : .noAuth
        let start = connection.output.beginReply(xid, zxid: .zero, code)
        // The C client aborts if the reply to a multi has no results.
        if type == .multi, !isNewer {
            MultiReply.write([.error(code)], of: [.error(code)], to: &connection.output)
        }
        connection.output.endFrame(start)
        output.mark(connection)
        close(connection)
        return false
    }

    private func refuse(_ xid: Xid, _ code: ErrorCode, _ connection: Connection) {
        connection.output.writeReply(xid, zxid: .zero, code)
        output.mark(connection)
        close(connection)
    }
}
