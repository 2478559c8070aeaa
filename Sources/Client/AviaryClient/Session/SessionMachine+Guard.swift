internal import AviaryJute
package import AviaryRecords

// What comes before the passwords of a session on each connection: the check of the server, and the
// question for its key.

/// Keeps the passwords of a session from other programs, and from those who record packets.
package struct PasswordGuard: Sendable {
    /// Whether the right server listens at an address; nil trusts every server.
    ///
    /// The function may block.
    package var isTrusted: (@Sendable (ServerAddress) -> Bool)?
    /// The packet that asks for the server's key; a server without one gets the passwords as they are.
    let question: AuthPacket
    /// Returns the packet with a password that only the owner of a key can read.
    let seal: @Sendable (_ password: [UInt8], _ key: [UInt8]) -> AuthPacket

    /// Creates a guard.
    package init(
        isTrusted: (@Sendable (ServerAddress) -> Bool)?, question: AuthPacket,
        seal: @escaping @Sendable (_ password: [UInt8], _ key: [UInt8]) -> AuthPacket
    ) {
        (self.isTrusted, self.question, self.seal) = (isTrusted, question, seal)
    }
}

/// How far the guard is with the present connection.
enum GuardStep {
    /// The session that the server has granted counts only if the server is trusted.
    case checking(ConnectResponse)
    case askingForKey
    case done(key: [UInt8]?)
}

extension SessionMachine {
    /// Has a server checked that has granted the session.
    mutating func check(_ grant: ConnectResponse, now: Int64, _ effects: inout [SessionEffect]) {
        guard passwordGuard?.isTrusted != nil, let server else {
            return accept(grant, now: now, &effects)
        }
        guardStep = .checking(grant)
        phase = .loggingIn(deadline: now + Int64(grant.timeout))
        effects.append(.check(server, attempt))
    }

    /// Handles the result of the check; the client leaves a server that is not trusted.
    package mutating func checked(
        isTrusted: Bool, _ attempt: AttemptID, now: Int64
    ) -> [SessionEffect] {
        guard attempt == self.attempt, case .loggingIn = phase,
            case .checking(let grant) = guardStep
        else { return [] }
        var effects: [SessionEffect] = []
        if isTrusted {
            lastReceived = now
            accept(grant, now: now, &effects)
        } else {
            effects.append(.hangUp)
            leaveServer(now: now, &effects)
        }
        return effects
    }

    /// Asks for the key of a connection, if the session has a guard.
    mutating func askForKey(now: Int64, _ effects: inout [SessionEffect]) {
        guard let passwordGuard else { return logIn(now: now, &effects) }
        guardStep = .askingForKey
        phase = .loggingIn(deadline: now + dialPatience)
        sendAuth(passwordGuard.question, now: now, &effects)
    }

    /// Handles a frame that comes before the connection serves requests.
    mutating func receivedEarlyFrame(
        _ frame: [UInt8], now: Int64, _ effects: inout [SessionEffect]
    ) throws(JuteError) {
        switch guardStep {
        case .checking: throw .invalidValue
        case .done: try receivedLoginReply(frame, now: now, &effects)
        case .askingForKey:
            let bytes = frame.rawSpan
            var reader = JuteReader(bytes)
            guard try ReplyHeader(from: &reader).xid == .auth else { throw .invalidValue }
            guardStep = .done(key: reader.remaining == 0 ? nil : try reader.readBuffer())
            logIn(now: now, &effects)
        }
    }

    /// Returns a credential as it may cross the present connection.
    func guarded(_ packet: AuthPacket) -> AuthPacket {
        guard packet.scheme == "digest", let passwordGuard, case .done(let key?) = guardStep else {
            return packet
        }
        return passwordGuard.seal(packet.auth ?? [], key)
    }
}
