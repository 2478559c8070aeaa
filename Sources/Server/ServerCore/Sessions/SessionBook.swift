import AviaryRecords

/// The sessions that this server knows: those of the ensemble, and its own local ones.
///
/// The transactions decide which global sessions exist. A leader and a standalone server also track
/// when each of them was last active, and expire the silent ones.
struct SessionBook {
    /// The timeout of every global session, as committed, in milliseconds.
    private(set) var timeouts: [SessionID: Int32] = [:]
    /// The global sessions that this server may expire; up to date on a leader and on a standalone
    /// server.
    private(set) var tracker: SessionTracker
    /// The local sessions, which only this server knows.
    private(set) var local: SessionTracker
    private var ids: SessionIDGenerator
    private let tick: Int64

    init(tickMilliseconds: Int64, ids: SessionIDGenerator) {
        self.tick = tickMilliseconds
        self.tracker = SessionTracker(tickMilliseconds: tickMilliseconds)
        self.local = SessionTracker(tickMilliseconds: tickMilliseconds)
        self.ids = ids
    }

    /// Returns an id for a new session.
    ///
    /// If the wall clock was set back between two runs of this server, the generator can repeat an
    /// id of the earlier run. If that session still lives on another server, two clients would
    /// share it.
    mutating func makeID() -> SessionID {
        var session = ids.make()
        while timeouts[session] != nil { session = ids.make() }
        return session
    }

    // MARK: As committed

    /// The committed global sessions, ascending by id.
    var sorted: [(id: SessionID, timeout: Int32)] {
        timeouts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// Replaces all committed sessions, by those of a snapshot or a log.
    mutating func replace(by timeouts: [SessionID: Int32]) { self.timeouts = timeouts }

    /// Records a session whose creation is committed.
    mutating func created(_ session: SessionID, timeout: Int32) { timeouts[session] = timeout }

    /// Removes a session whose end is committed.
    mutating func ended(_ session: SessionID) { timeouts[session] = nil }

    // MARK: Global sessions that this server may expire

    /// Gives every committed session its full timeout, on a new leader and at the start of a
    /// standalone server.
    mutating func trackAll(now: Int64) {
        tracker = SessionTracker(tickMilliseconds: tick)
        for session in sorted { tracker.track(session.id, timeout: session.timeout, now: now) }
    }

    /// Gives all tracked sessions their full timeout again.
    mutating func touchAll(now: Int64) {
        tracker.touchAll(now: now)
        local.touchAll(now: now)
    }

    /// Tracks a global session, or gives a known one its full timeout again.
    @discardableResult
    mutating func track(_ session: SessionID, timeout: Int32, now: Int64) -> TrackedSession {
        tracker.track(session, timeout: timeout, now: now)
    }

    /// Stops tracking a global session.
    mutating func untrack(_ session: SessionID) { tracker.remove(session) }

    /// Returns the global sessions that were silent for too long, each once, ascending by id.
    mutating func expire(now: Int64) -> [SessionID] { tracker.expire(now: now) }

    // MARK: Local sessions

    /// Adds a local session.
    mutating func createLocal(_ session: SessionID, timeout: Int32, now: Int64) {
        local.track(session, timeout: timeout, now: now)
    }

    /// Removes a local session, because it has ended or becomes global.
    mutating func removeLocal(_ session: SessionID) { local.remove(session) }

    /// Forgets all local sessions.
    mutating func removeAllLocal() { local = SessionTracker(tickMilliseconds: tick) }

    /// Returns the local sessions that were silent for too long, each once, ascending by id.
    mutating func expireLocal(now: Int64) -> [SessionID] { local.expire(now: now) }
}
