import AviaryRecords
import Quorum
import Testing

@testable import ServerCore

// Which answers speak against the tree of a server.

@Test func `only equal answers to an open question count against a tree`() {
    var poll = TreePoll()
    func answer(_ server: Int64, at zxid: Int64, _ digest: UInt64) -> [Int64] {
        let report = DigestReport(Zxid(zxid), digest, isQuestion: false)
        return poll.opponents(after: report, of: ServerID(server)).map(\.rawValue).sorted()
    }
    poll.ask([DigestLogEntry(zxid: Zxid(7), digest: 10)], now: 0)
    #expect(answer(1, at: 7, 10) == [])
    #expect(answer(2, at: 8, 11) == [])
    #expect(answer(3, at: 7, 12) == [3])
    #expect(answer(4, at: 7, 11) == [4])
    #expect(answer(5, at: 7, 11) == [4, 5])
}
