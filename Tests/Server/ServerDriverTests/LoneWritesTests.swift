import Testing

@testable import ServerDriver

struct LoneWritesTests {
    /// Repeats a commit, and returns after how many the event loop would write the next one.
    private func commits(
        _ lone: inout LoneWrites, entries: Int = 1, events: Int = 3, milliseconds: Int64 = 0
    ) -> Int? {
        for number in 1...3000 {
            for _ in 0..<events { lone.noteEvent() }
            lone.committed(entryCount: entries, milliseconds: milliseconds)
            if lone.areExpected { return number }
        }
        return nil
    }

    @Test func `the event loop writes only when one client writes and nothing else happens`() {
        var lone = LoneWrites()
        #expect(commits(&lone, entries: 2) == nil)
        #expect(commits(&lone, events: 9) == nil)
        #expect(commits(&lone, milliseconds: 2) == nil)
        #expect(commits(&lone) == 16)
        // Others have begun to ask.
        for _ in 0..<9 { lone.noteEvent() }
        #expect(!lone.areExpected)
    }

    @Test func `a server with others never lets its event loop wait for the disk`() {
        var lone = LoneWrites()
        lone.hasOthers = true
        #expect(commits(&lone) == nil)
    }

    @Test func `after a stall of the disk, the thread writes for a long time`() {
        var lone = LoneWrites()
        #expect(commits(&lone) == 16)
        lone.committed(entryCount: 1, milliseconds: 20)
        #expect(commits(&lone) == 2000)
        lone.committed(entryCount: 1, milliseconds: 19)
        #expect(commits(&lone) == 16)
    }
}
