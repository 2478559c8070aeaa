import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

// Which moving sessions a server refuses because it restarts soon.

@Test func `a roll refuses a session once, and only while its timeout has room`() {
    var refusals = RollRefusals()
    func refuses(_ session: Int64, timeout: Int32 = 10_000, note: Int64 = 1000, now: Int64) -> Bool
    {
        refusals.refuses(SessionID(session), timeout: timeout, writtenAt: note, now: now)
    }
    #expect(refuses(1, now: 1100))
    #expect(!refuses(1, now: 1200))
    #expect(!refuses(2, timeout: 6000, now: 1200))
    #expect(!refuses(3, now: 3500))
    #expect(refuses(4, timeout: 40_000, now: 3500))
    #expect(!refuses(5, timeout: 40_000, now: 6000))
    #expect(!refuses(1, note: 7000, now: 7100), "the next restart of the same roll")
    #expect(!refuses(6, note: 100_000, now: 7100))
    #expect(refuses(1, note: 100_000, now: 100_100), "another roll")
}

@Test func `the note of a roll names whole ids`() {
    let data = RollNote.data([ServerID(12), ServerID(3)])
    #expect([1, 2, 3, 12].filter { RollNote.names(ServerID($0), in: data) } == [3, 12])
}
