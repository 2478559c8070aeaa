import AviaryRecords
import Configuration
import Quorum

// Local sessions: only this server knows them. They cost the ensemble nothing, and end with the
// connection to this server. Where it is allowed, the first ephemeral znode makes a local session
// global.

extension Replica {
    /// Whether new sessions are local.
    ///
    /// They are if the settings say so, and in read-only mode, because the other servers cannot be
    /// told.
    var makesLocalSessions: Bool {
        isReadOnly || settings.keys.localSessionsEnabled && settings.quorum != nil
    }

    func createLocalSession(_ connection: Connection) {
        let session = sessions.makeID()
        sessions.createLocal(
            session, timeout: connection.timeout, now: now.monotonicMilliseconds)
        connection.session = session
        connection.isLocal = true
        metrics.operations.add(.createSession)
        established(connection, session)
    }

    /// Takes over a local session of this server.
    ///
    /// Returns false if there is none.
    func takeOverLocally(_ session: SessionID, _ connection: Connection) -> Bool {
        let isKnown = sessions.local.touch(
            session, timeout: connection.timeout, now: now.monotonicMilliseconds)
        guard isKnown else { return false }
        connection.isLocal = true
        established(connection, session)
        return true
    }

    /// Makes the session global.
    ///
    /// The request that needs a global session follows.
    func upgradeSession(of connection: Connection) {
        let session = connection.session
        sessions.removeLocal(session)
        connection.isLocal = false
        proposeSession(session, timeout: connection.timeout)
        connection.tracked = isPrimary ? sessions.tracker[session] : nil
    }

    /// Closes a local session after the requests before it.
    ///
    /// No other server takes part.
    func closeLocalSession(_ xid: Xid, _ connection: Connection) {
        enqueue(connection, xid: xid, .closeSession, .read(body: []))
        answerReady(connection)
        pause(connection)
    }

    func localSessionClosed(_ connection: Connection) {
        sessions.removeLocal(connection.session)
        close(connection)
    }

    func expireLocalSessions() {
        for session in sessions.expireLocal(now: now.monotonicMilliseconds) {
            log(.info, "Expiring local session \(session)")
            sessions.removeLocal(session)
            if let connection = clients[session] { reset(connection) }
        }
    }

    /// Returns the error if the session cannot own znodes; nil if it can.
    func ephemeralRefusal(_ session: SessionID) -> ErrorCode? {
        if sessions.tracker[session] != nil { return nil }
        return sessions.local[session] == nil ? .sessionExpired : .ephemeralOnLocalSession
    }

    /// Whether a session unknown to the leader may still write.
    ///
    /// It may be a local session of the server that created it, unless that is this server.
    func isForeignLocal(_ session: SessionID) -> Bool {
        settings.keys.localSessionsEnabled
            && session.server != ServerID(settings.server.rawValue & 0xff)
    }
}

extension SessionID {
    /// The lowest 8 bits of the id of the server that created the session.
    fileprivate var server: ServerID { ServerID((rawValue >> 56) & 0xff) }
}

extension WriteRequest {
    /// Whether the request creates a znode that belongs to the session.
    var createsEphemeral: Bool {
        switch self {
        case .create(let create), .extended(.createIfNotExists(let create)):
            create.flags == 1 || create.flags == 3
        case .multi(let operations): operations.contains { $0.createsEphemeral }
        default: false
        }
    }
}
