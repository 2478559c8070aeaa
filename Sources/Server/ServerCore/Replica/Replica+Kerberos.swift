import AviaryJute
package import AviaryRecords

// Logins of clients with Kerberos. The driver checks each token on another thread. The connection is
// paused meanwhile, so that a request behind the last token has the rights of the login.

/// The progress of a client's login with Kerberos.
enum KerberosProgress: Equatable {
    case notBegun
    /// The driver checks the token of this request.
    case checking(Xid)
    case awaitingToken
    case over
}

extension Replica {
    /// Whether a token belongs to a login with Kerberos, and not to one with DIGEST-MD5.
    func isForKerberos(_ token: [UInt8], _ connection: Connection) -> Bool {
        guard settings.access.acceptsKerberos, connection.login == nil else { return false }
        return connection.kerberos != .notBegun || KerberosStep.isOpening(token)
            || settings.access.logins == nil
    }

    func receivedKerberosToken(_ xid: Xid, _ token: [UInt8], _ connection: Connection) {
        guard connection.kerberos != .over else { return failLogin(xid, connection) }
        guard connection.kerberos != .notBegun || KerberosStep.isOpening(token) else {
            return failKerberos(xid, "the client uses another SASL mechanism", connection)
        }
        connection.kerberos = .checking(xid)
        pause(connection)
        emit(.checkKerberosToken(connection.id, token))
    }

    /// Handles the result of `checkKerberosToken`.
    ///
    /// A proved name is the client's id in ACLs.
    package func kerberosChecked(_ id: ConnectionID, _ step: KerberosStep, _ now: Moment) {
        self.now = now
        guard let connection = clients[id], case .checking(let xid) = connection.kerberos
        else { return }
        connection.kerberos = .over
        switch step {
        case .send(let token):
            connection.kerberos = .awaitingToken
            answerLogin(xid, .ok, token, connection)
        case .proved(let name, _):
            if adoptLogin(ByteString(name), connection) {
                // After an empty token, Java's client would wait for another one.
                answerLogin(xid, .ok, nil, connection)
            } else {
                failLogin(xid, connection)
            }
        case .failed(let reason): failKerberos(xid, reason, connection)
        case .unavailable(let reason):
            // An error would end the session. Without one, the client tries again.
            logClosing(connection, "logins", reason)
            close(connection)
        }
        if connection.isOpen, !connection.isThrottled { resume(connection) }
        settle()
    }

    private func failKerberos(_ xid: Xid, _ reason: String, _ connection: Connection) {
        log(.warning, "Kerberos", of: connection.address) {
            "The Kerberos login of /\($0):\(connection.port) failed: \(reason)"
        }
        failLogin(xid, connection)
    }
}
