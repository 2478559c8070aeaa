internal import AviaryRecords

// The way back from a read-only server. Such a server stays read-only as long as it has no quorum,
// although other servers may have one. So the client asks them from time to time.

/// The state of the search for a server with a quorum.
struct QuorumSearch: Equatable {
    static let pauseMin: Int64 = 1_000
    static let pauseMax: Int64 = 60_000

    /// When to ask the next server; nil if the client does not search.
    var next: Int64?
    /// The time between two questions, in milliseconds.
    var pause = Self.pauseMin
    /// The index in the list of servers of the one that was asked last.
    var position = 0
}

extension SessionMachine {
    /// Begins to search if the server that serves the session is read-only.
    mutating func beginSearch(now: Int64) {
        search = QuorumSearch(position: position)
        if isReadOnly, order.count > 1 { search.next = now + search.pause }
    }

    /// Asks the next server if it is time.
    mutating func searchQuorum(now: Int64, _ effects: inout [SessionEffect]) {
        guard let next = search.next, now >= next else { return }
        search.pause = min(search.pause * 2, QuorumSearch.pauseMax)
        search.next = now + search.pause
        search.position = (search.position + 1) % order.count
        if search.position == position { search.position = (position + 1) % order.count }
        effects.append(.ask(order[search.position], attempt))
    }

    /// Handles the answer of a server that has a quorum: the client moves there.
    package mutating func foundQuorum(
        at address: ServerAddress, _ attempt: AttemptID, now: Int64
    ) -> [SessionEffect] {
        guard attempt == self.attempt, isReadOnly, case .serving = phase, goodbyeDeadline == nil,
            let place = order.firstIndex(of: address)
        else { return [] }
        var effects: [SessionEffect] = [.hangUp]
        // The client always dials the server after this position.
        position = (place + order.count - 1) % order.count
        leaveServer(now: now, &effects)
        return effects
    }
}
