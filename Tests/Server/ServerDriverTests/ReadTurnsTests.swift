import Testing

@testable import ServerDriver

struct ReadTurnsTests {
    private func read(_ turns: inout ReadTurns, at now: Int64) -> Bool { turns.read(at: now) }

    @Test func `a request may have waited since the beginning of the turn before`() {
        var turns = ReadTurns()
        // Whatever came before the first turn can have waited for any time.
        #expect(read(&turns, at: 1000))
        turns.end()
        #expect(!read(&turns, at: 1010))
        // The first requests of this turn take long. The next one may have come when they began.
        #expect(read(&turns, at: 1030))
        turns.end()
        #expect(read(&turns, at: 1031))
        turns.end()
        #expect(!read(&turns, at: 1032))
        #expect(!turns.isAtStart)
    }
}
