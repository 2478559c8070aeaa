import AviaryJute
import AviaryMutants
import AviaryRecords
import Quorum
import Storage

// Sessions: how a client creates one, takes one over from another server, and loses it.

extension Replica {
    func receivedConnectRequest(_ reader: inout JuteReader, _ connection: Connection) {
        guard isServing, let request = readHandshake(&reader, connection) else {
            return close(connection)
        }
        guard admitsHandshake(request) else {
            metrics.add(.connectionRejected)
            return close(connection)
        }
        // Reject clients that did not allow read-only mode; they should try another server.
        guard !isReadOnly || request.readOnly == true else { return close(connection) }
        // A client that has seen newer data than this server must not go back in time: it tries
        // another server.
        guard request.lastZxidSeen <= lastZxid || Mutant.lastSeenIgnored.isOn else {
            noteClient(ahead: request.lastZxidSeen)
            log(.info, "later zxid", of: connection.address) {
                "Refusing a client that has seen zxid \(request.lastZxidSeen); ours is "
                    + "\(lastZxid). The client is at /\($0). If no server accepts it, the data was "
                    + "wiped or replaced: restart that client"
            }
            return close(connection)
        }
        metrics.add(.connectionRequestCount)
        connection.wantsReadOnlyByte = request.readOnly != nil
        connection.timeout = min(max(request.timeout, settings.timeoutMin), settings.timeoutMax)
        connection.state = .establishing
        pause(connection)
        if request.session == .none {
            createSession(connection)
        } else {
            takeOver(request.session, password: request.password, connection)
        }
    }

    private func createSession(_ connection: Connection) {
        if makesLocalSessions { return createLocalSession(connection) }
        let session = sessions.makeID()
        connection.session = session
        clients.assign(session, to: connection)
        proposeSession(session, timeout: connection.timeout)
    }

    private func admitsHandshake(_ request: ConnectRequest) -> Bool {
        let isNew = request.session == .none
        return handshakes.admits(
            isNew ? makesLocalSessions ? .localSession : .globalSession : .renewal,
            now: now.monotonicMilliseconds)
    }

    /// Creates a session in the whole ensemble, for a client of this server.
    func proposeSession(_ session: SessionID, timeout: Int32) {
        if isPrimary {
            propose(
                .createSession(timeout: timeout), type: .createSession,
                session: session, xid: Xid(0), credentials: [], owner: .local)
        } else {
            var body = JuteWriter(capacity: 4)
            body.writeInt32(timeout)
            peer?.forward(
                ForwardedRequest(
                    session: session, cxid: Xid(0), type: .createSession, body: body.copyBytes(),
                    identities: []))
        }
    }

    /// Takes over an existing session for this connection.
    ///
    /// The password is checked first: a client with a wrong one must not disconnect the owner of the
    /// session.
    private func takeOver(
        _ session: SessionID, password: [UInt8]?, _ connection: Connection
    ) {
        // This server cannot ask the leader about the session, but another server may be able to.
        if isReadOnly, sessions.timeouts[session] != nil { return close(connection) }
        guard secret.state.accepts(password: password, of: session) else {
            return refuseSession(connection)
        }
        if refusesDuringRoll(session) {
            log(.info, "roll", of: connection.address) {
                "Refusing the client at /\($0) once, because this server restarts soon"
            }
            return close(connection)
        }
        // Close the session's previous connection here. While the session was on another server,
        // the leader refused the writes of that connection. Now that the session is back on this
        // server, the leader would accept its later writes, although the earlier ones are missing.
        if let other = clients[session] { close(other) }
        connection.session = session
        if takeOverLocally(session, connection) { return }
        if isReadOnly { return refuseSession(connection) }
        if role == .standalone { return continueSession(connection) }
        // The next leader knows only the timeout in the log. A client must not trust a longer one.
        connection.timeout = min(connection.timeout, sessions.timeouts[session] ?? .max)
        beginLease(connection)
        if isPrimary {
            _ = sessions.tracker.touch(
                session, timeout: connection.timeout, now: now.monotonicMilliseconds)
            ask(.handshake(connection.id))
        } else {
            metrics.add(.connectionRevalidateCount)
            connection.moveCount = -1
            awaited.expectSession(session, at: connection.id)
            peer?.revalidate(session, timeout: connection.timeout)
        }
    }

    /// Lets a session continue at a connection, on a leader or a standalone server.
    func continueSession(_ connection: Connection) {
        move(connection.session, to: .connection(connection.id), timeout: connection.timeout)
    }

    func refuseSession(_ connection: Connection) {
        connection.output.writeConnectResponse(
            version: connection.framing?.version ?? 0, timeout: 0, session: .none,
            password: Array(repeating: 0, count: SessionPassword.size),
            isReadOnly: connection.wantsReadOnlyByte ? isReadOnly : nil)
        output.mark(connection)
        close(connection)
    }

    /// Handles the leader's answer to whether a session may continue on this server.
    func revalidated(_ session: SessionID, isValid: Bool) {
        guard let id = awaited.takeSession(session),
            let connection = clients[id], connection.state == .establishing
        else { return }
        guard isValid else { return refuseSession(connection) }
        established(connection, session)
        awaitPredecessors(connection)
    }

    /// Closes the connections of a session that has moved to an observer of this server.
    ///
    /// Only a follower that serves observers in the leader's place gets this event.
    func left(_ session: SessionID) {
        if let id = awaited.takeSession(session), let next = clients[id] {
            close(next)
        }
        if let former = clients[session] { close(former) }
    }

    /// Completes the handshake: the session exists and belongs to this connection.
    ///
    /// `zxid`: the transaction that has just created the session; nil if it is older.
    func established(_ connection: Connection, _ session: SessionID, by zxid: Zxid? = nil) {
        guard connection.state == .establishing else { return }
        if let other = clients[session], other !== connection { close(other) }
        clients.assign(session, to: connection)
        notePredecessors(connection, session)
        connection.state = .established
        if connection.isLocal {
            connection.tracked = sessions.local[session]
        } else if isPrimary {
            connection.tracked = sessions.tracker[session]
        }
        // After a slow handshake, the response waits for a new confirmation.
        if connection.lease?.isFresh(at: now.monotonicMilliseconds) == false {
            _ = touch(connection)
        }
        record(.connected, connection)
        connection.output.writeConnectResponse(
            version: connection.framing?.version ?? 0, timeout: connection.timeout,
            session: session,
            password: secret.state.used.password(of: session),
            isReadOnly: connection.wantsReadOnlyByte ? isReadOnly : nil)
        connection.statistics.lastOperation = .createSession
        connection.statistics.sent += 1
        statistics.packetsSent += 1
        output.mark(connection)
        traceHandshake(connection, zxid)
        resume(connection)
    }

    /// Closes the sessions that were silent for longer than their timeout.
    func expireSessions() {
        guard isPrimary else { return }
        let expired = sessions.expire(now: now.monotonicMilliseconds)
        if !expired.isEmpty { begin(.endSessions(expired[...], after: .none)) }
    }

    /// Ends an expired session before its turn, because its client is back.
    ///
    /// The next leader would keep the session. So no answer may depend on an end that is not proposed.
    @inline(__always)
    func hurryExpiry(of session: SessionID) {
        if chores.nextDeadline != nil, isPrimary { proposeExpiry(of: session) }
    }

    /// Proposes the end of a session if that is due, and returns its zxid.
    @discardableResult
    func proposeExpiry(of session: SessionID) -> Zxid? {
        guard let tracked = sessions.tracker[session], tracked.isCloseDue else { return nil }
        tracked.isCloseDue = false
        let timeout = sessions.timeouts[session] ?? 0
        metrics.add(.staleSessionsExpired)
        log(.info, "Expiring session \(session), timeout of \(timeout)ms exceeded")
        return propose(
            .closeSession, type: .closeSession, session: session, xid: Xid(0), credentials: [],
            owner: nil)
    }

    /// Disconnects every client, so that it looks for a server that serves.
    func closeAllClients() { closeClients { _ in true } }

    /// Disconnects every client that has a session here or is about to get one.
    func closeAllSessions() { closeClients { $0.state != .fresh } }

    /// Disconnects some clients, and forgets all questions to the leader.
    func closeClients(_ isMeant: (Connection) -> Bool) {
        for connection in clients.sorted where isMeant(connection) { close(connection) }
        awaited.forgetClients()
        takers.removeAll()
        endWaiters.removeAll()
    }
}
