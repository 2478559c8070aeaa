import AviaryJute
import AviaryRecords
import DequeModule

// The frames that the client sends and receives, and the assignment of replies to requests.

extension SessionMachine {
    func connectFrame() -> [UInt8] {
        let request = ConnectRequest(
            lastZxidSeen: lastZxid, timeout: settings.timeout, session: session,
            password: password, readOnly: settings.isReadOnlyAllowed)
        var writer = JuteWriter()
        let start = writer.beginFrame()
        request.write(to: &writer)
        writer.endFrame(start)
        return writer.copyBytes()
    }

    static func frame(_ xid: Xid, _ type: OpCode, _ body: [UInt8]) -> [UInt8] {
        var writer = JuteWriter(capacity: body.count + 16)
        let start = writer.beginFrame()
        RequestHeader(xid: xid, type: type).write(to: &writer)
        writer.writeBytes(body)
        writer.endFrame(start)
        return writer.copyBytes()
    }

    /// Returns the number of the next request.
    ///
    /// Zero and negative xids have special meanings in the protocol.
    mutating func nextXid() -> Xid {
        lastXid = lastXid == .max ? 1 : lastXid + 1
        return Xid(lastXid)
    }

    mutating func send(
        _ request: SessionRequest, now: Int64, _ effects: inout [SessionEffect]
    ) {
        let xid = nextXid()
        inFlight.append(
            InFlight(xid: xid, id: request.id, type: request.type, watch: request.watch))
        effects.append(.send(Self.frame(xid, request.type, request.body)))
        lastSent = now
    }

    mutating func sendPing(now: Int64, _ effects: inout [SessionEffect]) {
        effects.append(.send(Self.frame(.ping, .ping, [])))
        lastSent = now
        isPingOutstanding = true
    }

    mutating func sendCredential(
        at place: Int, now: Int64, _ effects: inout [SessionEffect]
    ) {
        authInFlight.append(place)
        sendAuth(guarded(credentials[place].packet), now: now, &effects)
    }

    mutating func sendAuth(_ packet: AuthPacket, now: Int64, _ effects: inout [SessionEffect]) {
        var writer = JuteWriter()
        packet.write(to: &writer)
        effects.append(.send(Self.frame(.auth, .auth, writer.copyBytes())))
        lastSent = now
    }

    /// Handles a complete frame, without its length.
    ///
    /// If the frame is invalid, the client leaves this server and tries another one.
    package mutating func receivedFrame(
        _ frame: [UInt8], _ attempt: AttemptID, now: Int64
    ) -> [SessionEffect] {
        guard attempt == self.attempt else { return [] }
        var effects: [SessionEffect] = []
        lastReceived = now
        do throws(JuteError) {
            switch phase {
            case .handshaking: try receivedConnectResponse(frame, now: now, &effects)
            case .loggingIn: try receivedEarlyFrame(frame, now: now, &effects)
            case .serving: try receivedReply(frame, now: now, &effects)
            case .idle, .resting, .dialing, .ended: break
            }
        } catch {
            effects.append(.hangUp)
            leaveServer(now: now, &effects)
        }
        return effects
    }

    private mutating func receivedConnectResponse(
        _ frame: [UInt8], now: Int64, _ effects: inout [SessionEffect]
    ) throws(JuteError) {
        let bytes = frame.rawSpan
        var reader = JuteReader(bytes)
        let response = try ConnectResponse(from: &reader)
        guard response.timeout > 0 else { return end(.expired, &effects) }
        check(response, now: now, &effects)
    }

    /// Takes the session that a server has granted.
    mutating func accept(
        _ response: ConnectResponse, now: Int64, _ effects: inout [SessionEffect]
    ) {
        isReadOnly = response.readOnly ?? false
        // A session that a read-only server creates exists only on that server. The client keeps
        // the id and the password of its previous session, and returns with them.
        if !isReadOnly {
            session = response.session
            password = response.password ?? []
        }
        timeout = Int64(response.timeout)
        askForKey(now: now, &effects)
    }

    mutating func logIn(now: Int64, _ effects: inout [SessionEffect]) {
        if settings.login != nil { return beginLogin(now: now, &effects) }
        serve(now: now, &effects)
    }

    /// Begins to use the server: sends the credentials, the watches and the queued requests.
    mutating func serve(now: Int64, _ effects: inout [SessionEffect]) {
        phase = .serving(since: now)
        beginSearch(now: now)
        attemptsLeft = order.count
        lastSent = now
        effects.append(.changed(state))
        for place in credentials.indices { sendCredential(at: place, now: now, &effects) }
        for request in watches.requests(since: lastZxid) {
            // Servers before 3.6 know only `setWatches`, and have no persistent watches.
            let hasPersistent =
                request.persistentWatches?.isEmpty == false
                || request.recursiveWatches?.isEmpty == false
            var writer = JuteWriter()
            request.write(to: &writer, hasPersistent: hasPersistent)
            let type: OpCode = hasPersistent ? .setWatches2 : .setWatches
            effects.append(.send(Self.frame(.setWatches, type, writer.copyBytes())))
        }
        // Servers report changes in the meantime only for watches that fire once.
        for (path, watchers) in watches.lastingWatchers {
            let event = WatchEvent(kind: .changesMissed, path: path, zxid: lastZxid)
            effects.append(.notified(event, watchers))
        }
        while let request = waiting.popFirst() { send(request, now: now, &effects) }
    }

    private mutating func receivedReply(
        _ frame: [UInt8], now: Int64, _ effects: inout [SessionEffect]
    ) throws(JuteError) {
        let bytes = frame.rawSpan
        var reader = JuteReader(bytes)
        let header = try ReplyHeader(from: &reader)
        switch header.xid {
        case .notification:
            let event = try WatcherEvent(from: &reader)
            receivedEvent(event, zxid: header.zxid, &effects)
        case .ping:
            isPingOutstanding = false
        case .auth:
            receivedAuthReply(header.error, &effects)
        case .setWatches:
            break
        default:
            guard let request = inFlight.first, request.xid == header.xid else {
                // A reply out of order: the client cannot trust this connection any more.
                throw .invalidValue
            }
            let body = try reader.readBytes(count: reader.remaining)
            inFlight.removeFirst()
            complete(request, header, body, &effects)
        }
    }

    private mutating func complete(
        _ request: InFlight, _ header: ReplyHeader, _ body: [UInt8],
        _ effects: inout [SessionEffect]
    ) {
        if header.zxid > lastZxid { lastZxid = header.zxid }
        if let watch = request.watch { watches.left(watch, error: header.error) }
        let reply = SessionReply(error: header.preciseError, zxid: header.zxid, body: body)
        if request.type == .closeSession { end(.closed, &effects) }
        guard !request.isWithdrawn else {
            if let watch = request.watch { endWatch(watch, now: lastReceived, &effects) }
            return
        }
        effects.append(.completed(request.id, reply))
    }

    private mutating func receivedEvent(
        _ event: WatcherEvent, zxid: Zxid, _ effects: inout [SessionEffect]
    ) {
        let kind: WatchEvent.Kind =
            switch event.type {
            case 1: .created
            case 2: .deleted
            case 3: .dataChanged
            case 4: .childrenChanged
            default: .other(event.type)
            }
        let watchers = watches.fire(kind, at: event.path)
        guard !watchers.isEmpty else { return }
        effects.append(
            .notified(WatchEvent(kind: kind, path: event.path, zxid: zxid), watchers))
    }

    private mutating func receivedAuthReply(
        _ error: ErrorCode, _ effects: inout [SessionEffect]
    ) {
        // Replies to auth packets come in the order of the packets, but can overtake other replies.
        guard let place = authInFlight.popFirst() else { return }
        guard error == .ok else { return end(.authFailed, &effects) }
        if let waiter = credentials[place].waiter {
            credentials[place].waiter = nil
            effects.append(.completed(waiter, SessionReply(error: .ok)))
        }
    }
}

extension ReplyHeader {
    /// The error, where Aviary sends an older code in place of one that some clients do not survive.
    fileprivate var preciseError: ErrorCode {
        if error == .noRoom { return .quotaExceeded }
        // The refusal of an ACL has the server's zxid.
        return error == .noAuth && zxid == .zero ? .sessionClosedRequireAuth : error
    }
}
