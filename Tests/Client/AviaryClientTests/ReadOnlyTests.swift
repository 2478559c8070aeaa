import AviaryRecords
import Testing

@testable import AviaryClient

/// The way back from a read-only server to one with a quorum.
@Suite struct ReadOnlyTests {
    private func readOnly(_ servers: [String]) -> Transcript {
        var talk = Transcript(servers, isReadOnlyAllowed: true)
        talk.start()
        talk.dialed()
        talk.accepted(readOnly: true)
        _ = talk.take()
        return talk
    }

    @Test func `a read-only client asks the other servers, less and less often`() {
        var talk = readOnly(["a", "b", "c"])
        for server in ["b", "c", "b"] {
            talk.advance(to: talk.machine.nextDeadline ?? 0)
            #expect(talk.take() == ["ask \(server)"])
        }
        #expect(talk.now == 1_000 + 1_000 + 2_000 + 4_000)
    }

    @Test func `a read-only client moves to a server with a quorum`() {
        var talk = readOnly(["a", "b", "c"])
        talk.advance(to: 2_000)
        talk.submit(1)
        talk.foundQuorum(at: "c")
        #expect(
            talk.take() == [
                "ask b", "send 1:4", "hang up", "complete 1 ConnectionLoss?", "now connecting",
                "dial c",
            ])
        talk.dialed()
        talk.accepted()
        #expect(talk.take().last == "now connected")
        // An answer that comes late changes nothing.
        talk.foundQuorum(at: "b")
        talk.advance(to: 11_000)
        #expect(talk.take().allSatisfy { !$0.hasPrefix("ask") })
    }

    @Test func `a client with one server has no other to ask`() {
        var talk = readOnly(["a"])
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        #expect(talk.take() == ["send ping"])
    }
}
