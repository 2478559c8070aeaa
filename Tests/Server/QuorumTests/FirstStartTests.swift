// A majority of empty voters waits for the others, until they come or an operator consents.

import AviaryRecords
import Testing

@testable import Quorum

private let three = Membership(version: 0, members: [1, 2, 3].map { member($0) })
private let late: Int64 = 10_000

/// Returns what server 1 knows after it has heard that server 2 is empty too.
private func pair(needsAll: Bool = true, count: Int = 0) -> NewEnsemble {
    var settings = QuorumSettings(myID: ServerID(1))
    (settings.firstStartNeedsAll, settings.serverCount) = (needsAll, count)
    var server = NewEnsemble(settings, now: 0)
    server.hear(2, at: .zero)
    return server
}

extension NewEnsemble {
    fileprivate mutating func hear(_ id: Int64, at last: Zxid) {
        let vote = Vote(
            leader: ServerID(id), zxid: last, epoch: Int64(last.epoch.rawValue), round: 1,
            state: .looking, version: Notification.version)
        _ = heard(vote, isFirst: false, from: ServerID(id))
    }

    fileprivate mutating func begins() -> Bool { isConfirmed(three, now: late) }
}

@Test func `an empty majority waits for the last voter, and names it`() {
    var server = pair()
    #expect(server.wait(in: three, now: 0) == nil)
    #expect(server.begins() == false)
    #expect(server.wait(in: three, now: late)?.missing == [ServerID(3)])
    #expect(server.wait(in: three, now: late)?.isForming == true)
    #expect(server.wait(in: three, now: late + FirstStart.formingTime)?.isForming == false)
    server.hear(3, at: .zero)
    #expect(server.begins() == true)
}

@Test func `an empty observer does not count for a missing voter`() {
    var server = pair(needsAll: false, count: 3)
    server.heard(.none, isFirst: false, knowing: 0, fromNonVoter: ServerID(4))
    #expect(server.begins() == false)
    #expect(server.wait(in: three, now: late)?.missing == [ServerID(3)])
}

@Test func `a consent ends the wait, unless a voter has shown a history`() {
    var server = pair(count: 5)
    #expect(server.begins() == false)
    #expect(server.wait(in: three, now: late)?.unlistedCount == 2)
    server.hasConsent = true
    #expect(server.begins() == true)
    server.hear(3, at: zxid(1, 7))
    server.hear(2, at: .zero)
    #expect(server.begins() == false)
    #expect(server.wait(in: three, now: late) == nil)
}
