import Testing

@testable import ServerCore

/// The times of a lease, for a session timeout of six seconds.
struct SessionLeaseTests {
    private var lease = SessionLease(timeout: 6000, now: 0)

    private mutating func confirmed(at now: Int64) -> Bool {
        let touch = lease.ask()
        return lease.confirm(touch, now: now)
    }

    @Test mutating func `the answer to a ping waits for the confirmation of that ping`() {
        let due = lease.touch(now: 2000), verdict = lease.judgeLateOutput(canWait: true, now: 2000)
        #expect(due == 600 && verdict == .hold && !lease.isFresh(at: 2000))
        #expect(lease.closingTime == 4000)
        let isConfirmed = confirmed(at: 2100)
        #expect(isConfirmed && lease.closingTime == .max)
        #expect(lease.isFresh(at: 3800) && !lease.isFresh(at: 3801))
    }

    @Test
    mutating func `a silent client gets notifications, and then loses its connection in time`() {
        #expect(lease.closingTime == .max)
        let early = lease.judgeLateOutput(canWait: true, now: 3000)
        #expect(early == .send && lease.closingTime == 4800)
        let late = lease.judgeLateOutput(canWait: true, now: 4800)
        #expect(late == .close)
    }

    @Test(arguments: [(5800, true), (6000, false)] as [(Int64, Bool)])
    mutating func `a confirmation counts only before the session could expire`(
        now: Int64, counts: Bool
    ) {
        _ = lease.touch(now: 5500)
        let isConfirmed = confirmed(at: now)
        #expect(isConfirmed == counts)
    }
}
