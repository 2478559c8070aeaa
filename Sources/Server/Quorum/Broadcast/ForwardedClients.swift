import AviaryRecords

// The requests of clients that a learner forwards, also for its observers. The leader's answers to syncs carry no name, and those to
// revalidations only a session. So the first question gets the first answer.

/// What a learner keeps about the clients whose requests it forwards to the leader.
struct ForwardedClients {
    /// The timeouts of the clients that were active since the last ping, by session.
    private var touches: [SessionID: Int32] = [:]
    /// Questions that the leader has not answered yet.
    var questions = LearnerQuestions()
    /// Which sessions' requests are still forwarded.
    var places = SessionPlaces()

    mutating func touched(_ session: SessionID, timeout: Int32) { touches[session] = timeout }

    /// Returns the active clients since the last call, in the order of their sessions.
    mutating func takeTouches() -> [(session: SessionID, timeout: Int32)] {
        let sorted = touches.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        touches.removeAll(keepingCapacity: true)
        return sorted
    }
}

/// The open questions of a learner to its leader, each with the observer that asked; nil stands for
/// a client of this server.
struct LearnerQuestions {
    private var syncs: [LinkID?] = []
    private var revalidations: [(session: SessionID, link: LinkID?)] = []

    mutating func askedSync(for link: LinkID?) { syncs.append(link) }

    mutating func askedAbout(_ session: SessionID, for link: LinkID?) {
        revalidations.append((session, link))
    }

    /// Returns the observer whose sync is answered; nil for a local client.
    mutating func answeredSync() -> LinkID? { syncs.isEmpty ? nil : syncs.removeFirst() }

    /// Returns the observer that asked about this session; nil for a local client.
    mutating func answered(_ session: SessionID) -> LinkID? {
        guard let index = revalidations.firstIndex(where: { $0.session == session }) else {
            return nil
        }
        return revalidations.remove(at: index).link
    }

    /// Returns whether a local client has asked about the session again and waits for its own
    /// answer.
    ///
    /// The answer to a former connection must not count for it. Until the leader has moved the
    /// session here for the new connection, it may move it elsewhere, and would then apply the
    /// client's requests too late.
    func isAskedAgain(_ session: SessionID) -> Bool {
        revalidations.contains { $0.session == session && $0.link == nil }
    }
}

/// The present place of each session that has used an observer of this follower.
///
/// For the leader, all requests from this follower have one owner. If a session moves from an
/// observer to this server, or to another observer here, the leader cannot recognise late requests
/// from the old place, and would apply them after newer ones. So this follower drops them.
struct SessionPlaces {
    /// The observer that has the session, or nil for a local client.
    ///
    /// Sessions that never used an observer are not listed.
    private var places: [SessionID: LinkID?] = [:]

    mutating func moved(_ session: SessionID, to observer: LinkID?) {
        guard observer != nil || places[session] != nil else { return }
        places.updateValue(observer, forKey: session)
    }

    mutating func ended(_ session: SessionID) { places.removeValue(forKey: session) }

    /// Returns whether the request comes from the place that has the session now.
    func admits(_ request: ForwardedRequest, from observer: LinkID?) -> Bool {
        guard request.type != .sync, let place = places[request.session] else { return true }
        return place == observer
    }
}
