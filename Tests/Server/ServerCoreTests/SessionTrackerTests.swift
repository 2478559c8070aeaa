// When sessions expire.

import AviaryRecords
import Testing

@testable import ServerCore

struct SessionTrackerTests {
    private let session = SessionID(7)

    /// A session that was last heard of at 0, and expires at 12 s.
    private func tracker() -> SessionTracker {
        var tracker = SessionTracker(tickMilliseconds: 2000)
        tracker.track(session, timeout: 10_000, now: 0)
        return tracker
    }

    @Test func `a silent session expires on time`() {
        var tracker = tracker()
        #expect(tracker.nextDeadline == 12_000)
        #expect(tracker.expire(now: 11_999) == [])
        #expect(tracker.expire(now: 12_100) == [session])
        #expect(tracker.expire(now: 30_000) == [])
    }

    @Test func `after a pause of the server, a session gets its timeout again, but only once`() {
        var tracker = tracker()
        // Its client may have sent a ping that the server has not read yet.
        #expect(tracker.expire(now: 60_000) == [])
        #expect(tracker.nextDeadline == 72_000)
        #expect(tracker.touch(session, timeout: 10_000, now: 63_000))
        #expect(tracker.expire(now: 72_000) == [])
        // It was heard of, so the next pause counts anew. Without a heartbeat, a second one does not.
        #expect(tracker.expire(now: 90_000) == [])
        #expect(tracker.expire(now: 120_000) == [session])
    }

    @Test func `a client that was heard of between two pauses keeps its session`() {
        var tracker = tracker()
        #expect(tracker.expire(now: 60_000) == [])
        // This gives it no later deadline: all deadlines are whole ticks.
        #expect(tracker.touch(session, timeout: 10_000, now: 60_001))
        #expect(tracker.expire(now: 90_000) == [])
        #expect(tracker.expire(now: 120_000) == [session])
    }

    @Test func `after long work of the server, all sessions get their timeout again`() {
        var tracker = tracker()
        tracker.touchAll(now: 11_000)
        #expect(tracker.expire(now: 12_000) == [] && tracker.nextDeadline == 22_000)
        #expect(tracker.expire(now: 22_000) == [session])
    }
}
