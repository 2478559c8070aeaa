import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration
import DequeModule
import Quorum

// Requests of an established session: some are answered at once, some wait, and some become
// transactions.

extension Replica {
    func receivedRequest(
        _ xid: Xid, _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection
    ) {
        guard isServing else { return close(connection) }
        // Negative xids belong to internal requests of the client library, such as pings. They are
        // not recorded.
        if xid.rawValue >= 0 { connection.statistics.lastXid = xid }
        if connection.dialect == .unknown { chooseDialect(type, reader, connection) }
        let isKeeper = connection.dialect == .keeper
        if type != .auth, type != .sasl {
            guard connection.isAdmitted || isAdmitted(xid, type, reader, connection),
                touch(connection)
            else { return }
            if !isKeeper, type.isExtendedWrite { return refuse(xid, type, connection) }
            if isReadOnly, refuseInReadOnlyMode(xid, type, connection) { return }
            if hasWaitedTooLong(type, connection) {
                metrics.add(.throttledOps)
                return refuse(xid, type, with: .throttledOp, connection)
            }
        }
        switch type {
        case .ping, .exists, .getData, .getACL, .getChildren, .getChildren2:
            read(xid, type, &reader, connection)
        case .auth: receivedAuthentication(xid, &reader, connection)
        case .sasl: receivedLoginToken(xid, &reader, connection)
        case .sync: receivedSync(xid, &reader, connection)
        case .setWatches, .setWatches2, .addWatch, .checkWatches, .removeWatches, .multiRead,
            .getEphemerals, .getAllChildrenNumber, .whoAmI:
            read(xid, type, &reader, connection)
        case .notification: refuse(xid, type, connection)
        default:
            if isKeeper, type.isExtendedRead { return read(xid, type, &reader, connection) }
            if isKeeper, type == .multi || type == .check || type.isExtendedWrite {
                return receivedKeeperWrite(xid, type, &reader, connection)
            }
            guard WriteRequest.isWrite(type) else { return refuse(xid, type, connection) }
            receivedWrite(xid, type, &reader, connection)
        }
    }

    /// Reports to the server that expires the session that the client is active.
    ///
    /// Returns false if the session has ended: the request is dropped, because the connection is
    /// about to be closed.
    func touch(_ connection: Connection) -> Bool {
        if hold.isActive { return true }
        if connection.isLocal {
            guard let tracked = connection.tracked, !tracked.isClosing else { return false }
            sessions.local.touch(tracked, now: now.monotonicMilliseconds)
            return true
        }
        if isPrimary {
            guard let tracked = connection.tracked, !tracked.isClosing else { return false }
            sessions.tracker.touch(tracked, now: now.monotonicMilliseconds)
            guard tracked.owner == .local else {
                close(connection)
                return false
            }
            renewLease(connection)
            return true
        }
        // At most every 20 ms: often enough for every session timeout, seldom enough to keep reads
        // cheap.
        let elapsed = connection.touchedAt.map { now.monotonicMilliseconds - $0 }
        if elapsed ?? 20 >= 20 {
            connection.touchedAt = now.monotonicMilliseconds
            peer?.touch(connection.session, timeout: connection.timeout)
            renewLease(connection)
        }
        return true
    }

    private func read(
        _ xid: Xid, _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection
    ) {
        if connection.outstanding.isEmpty || Mutant.readsOvertakeWrites.isOn {
            answerRead(
                type == .ping ? .ping : xid, type, &reader, connection,
                since: choice.arrivedAt)
        } else {
            let body = (try? reader.readBytes(count: reader.remaining)) ?? []
            enqueue(connection, xid: type == .ping ? .ping : xid, type, .read(body: body))
            promise(type, body.rawSpan, connection)
        }
    }

    /// Refuses an unknown opcode with an error, then closes the connection.
    private func refuse(_ xid: Xid, _ type: OpCode, _ connection: Connection) {
        enqueue(connection, xid: xid, type, .failed(.unimplemented, zxid: Zxid.none))
        answerReady(connection)
    }

    /// Answers a request with an error, after the requests before it.
    func refuse(_ xid: Xid, _ type: OpCode, with code: ErrorCode, _ connection: Connection) {
        enqueue(connection, xid: xid, type, .failed(code, zxid: nil))
        answerReady(connection)
    }

    func enqueue(
        _ connection: Connection, xid: Xid, _ type: OpCode, _ kind: Connection.Outstanding.Kind
    ) {
        let weight = if case .write = kind { WriteWindow.baseWeight + load.frameSize } else { 0 }
        connection.share.weight += weight
        let isInWindow = connection.share.weight > WriteWindow.lightWeightMax
        if isInWindow { turns.window.add(weight) }
        connection.outstanding.append(
            Connection.Outstanding(
                xid: xid, type: type, kind: kind, since: choice.arrivedAt,
                largeSize: load.add(), weight: weight, isInWindow: isInWindow))
        if load.isOverfull { pause(connection) }
    }

    private func receivedSync(
        _ xid: Xid, _ reader: inout JuteReader, _ connection: Connection
    ) {
        let body = (try? reader.readBytes(count: reader.remaining)) ?? []
        var path: ByteString?
        do throws(JuteError) {
            var inner = JuteReader(body.rawSpan)
            path = try inner.readString()
        } catch {
            return refuse(xid, .sync, with: .marshallingError, connection)
        }
        enqueue(connection, xid: xid, .sync, .sync(path: path, isDone: role == .standalone))
        if role != .standalone {
            awaited.expectSync(connection.id, isOurs: false)
            submit(xid, .sync, body, connection)
            if isInOwnEpoch { peer?.answerSync(nil) }
        }
        answerReady(connection)
    }

    private func receivedWrite(
        _ xid: Xid, _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection
    ) {
        var whole = reader
        let request: WriteRequest
        do throws(JuteError) {
            request = try WriteRequest(type: type, from: &reader)
        } catch {
            // A write that cannot be decoded gets no transaction: it must not affect the order of
            // zxids.
            return refuse(xid, type, with: .marshallingError, connection)
        }
        if connection.isLocal, type == .closeSession { return closeLocalSession(xid, connection) }
        beginWrite(request, xid, type, connection)
        if role != .standalone {
            submit(xid, type, (try? whole.readBytes(count: whole.remaining)) ?? [], connection)
        }
        // Requests that a client has pipelined after a close get no answer.
        if type == .closeSession { pause(connection) }
    }

    /// Queues a write, and proposes it if this server can.
    func beginWrite(
        _ request: WriteRequest, _ xid: Xid, _ type: OpCode, _ connection: Connection,
        extended: ExtendedMulti? = nil
    ) {
        var refusal: ErrorCode?
        if connection.isLocal, request.createsEphemeral {
            if settings.keys.localSessionsUpgradingEnabled {
                upgradeSession(of: connection)
            } else {
                refusal = .ephemeralOnLocalSession
            }
        }
        if request.createsEphemeral { beginLease(beforeWriteOf: connection) }
        enqueue(connection, xid: xid, type, .write)
        let last = connection.outstanding.count - 1
        if settings.keys.isAudited {
            connection.outstanding[last].audited = AuditEntry.list(of: request)
        }
        if let refusal { connection.outstanding[last].refusal = refusal }
        if let extended { connection.outstanding[last].extended = extended }
        guard isPrimary else { return }
        let zxid = propose(
            request, type: type, session: connection.session, xid: xid,
            credentials: connection.credentials, owner: .local)
        connection.outstanding[last].zxid = zxid
    }

    /// Keeps the last queued request for the next leader; a learner also forwards it.
    func submit(_ xid: Xid, _ type: OpCode, _ body: [UInt8], _ connection: Connection) {
        let request = ForwardedRequest(
            session: connection.session, cxid: xid, type: type, body: body,
            identities: connection.credentials)
        if !isPrimary { peer?.forward(request) }
        if hold.epoch != nil {
            connection.outstanding[connection.outstanding.count - 1].sent = request
        }
    }

    func forward(_ xid: Xid, _ type: OpCode, _ body: [UInt8], _ connection: Connection) {
        peer?.forward(
            ForwardedRequest(
                session: connection.session, cxid: xid, type: type, body: body,
                identities: connection.credentials))
    }
}
