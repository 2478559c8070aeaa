// An empty server whose configuration has only the first members of its ensemble.

import AviaryRecords
import Testing

@testable import Quorum

private let alone = Membership(version: 0, members: [member(1)])

private func empty(of count: Int) -> NewEnsemble {
    var settings = QuorumSettings(myID: ServerID(1))
    settings.serverCount = count
    return NewEnsemble(settings, now: 0)
}

extension NewEnsemble {
    fileprivate func mayFound(at now: Int64) -> Bool {
        var copy = self
        return copy.isConfirmed(alone, now: now)
    }
}

@Test func `an empty server founds an ensemble only when all servers are empty`() {
    var server = empty(of: 3)
    server.heard(.none, isFirst: false, knowing: 0, fromNonVoter: ServerID(2))
    #expect(!server.mayFound(at: 1_000_000))
    // The first vote on a link can be stale, and a version shows that there was a leader.
    server.heard(.none, isFirst: true, knowing: 0, fromNonVoter: ServerID(3))
    server.heard(.none, isFirst: false, knowing: 1 << 32, fromNonVoter: ServerID(3))
    #expect(!server.mayFound(at: 1_000_000))
    server.heard(.none, isFirst: false, knowing: 0, fromNonVoter: ServerID(3))
    #expect(server.mayFound(at: 0))
}

@Test func `an empty server that knows of no others first listens for them`() {
    var server = empty(of: 1)
    #expect(server.deadline == NewEnsemble.listeningTime)
    #expect(!server.mayFound(at: NewEnsemble.listeningTime - 1))
    #expect(server.mayFound(at: NewEnsemble.listeningTime))
    var observer = Vote.none
    (observer.zxid, observer.epoch) = (zxid(1, 7), 1)
    server.heard(observer, isFirst: true, knowing: 1 << 32, fromNonVoter: ServerID(2))
    #expect(!server.mayFound(at: 1_000_000))
    #expect(empty(of: 0).mayFound(at: 0))
}
