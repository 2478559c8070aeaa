internal import AviaryRecords

// Servers that DNS lists. The client asks for them when it starts, when it has lost a server, and before
// each further round. Meanwhile it tries those that it knows, so a slow DNS does not delay it.

/// The state of the question for the list of servers.
enum ServiceQuestion: Equatable {
    /// No answer is due.
    case none
    case asked
    /// All known servers were tried, and requests have waited for the answer.
    case late
}

extension SessionMachine {
    /// Tries all servers, and asks DNS for the present ones if they come from there.
    mutating func beginRound(now: Int64, _ effects: inout [SessionEffect]) {
        if let service = settings.service, question == .none {
            question = .asked
            effects.append(.lookUp(service))
        }
        tryNextServer(now: now, &effects)
    }

    /// Handles the answer of DNS; an empty list means that it has none.
    package mutating func foundServers(
        _ servers: [ServerAddress], now: Int64
    ) -> [SessionEffect] {
        let wasLate = question == .late
        question = .none
        var effects: [SessionEffect] = []
        guard !servers.isEmpty, Set(servers) != Set(order) else {
            // The round has waited only for this answer.
            if wasLate, attemptsLeft == 0, case .resting = phase {
                tryNextServer(now: now, &effects)
            }
            return effects
        }
        order = servers.shuffled(using: &generator)
        attemptsLeft = order.count
        position = server.flatMap { order.firstIndex(of: $0) } ?? -1
        switch phase {
        case .resting: tryNextServer(now: now, &effects)
        case .dialing, .handshaking, .loggingIn:
            // A server that was removed may not answer for a long time.
            guard position < 0 else { break }
            effects.append(.hangUp)
            leaveServer(now: now, &effects)
        case .idle, .serving, .ended: break
        }
        return effects
    }
}
