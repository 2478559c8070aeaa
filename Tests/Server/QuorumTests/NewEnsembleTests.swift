// A server without data takes part in the first election of an ensemble.

import AviaryRecords
import Testing

@testable import Quorum

/// An empty server of Apache ZooKeeper that looks for a leader and has sent its vote.
///
/// It answers only votes of an earlier round. It sends its vote again only after a silence, and
/// this test has none.
private struct SilentCandidate {
    let id = ServerID(2)
    let round: Int64 = 1

    var vote: Notification {
        Notification(
            state: .looking, leader: id, zxid: .zero, round: round, epoch: 0, configuration: nil)
    }

    func answers(_ notification: Notification) -> Bool { notification.round < round }
}

@Test func `a new ensemble begins with an Apache server that has already sent its vote`() {
    let settings = QuorumSettings(myID: ServerID(1))
    var context = PeerContext(
        settings: settings, history: History(.fresh, settings: settings),
        membership: Membership(version: 0, members: [1, 2, 3].map { member($0) }), lastSeen: nil,
        isReadable: { _ in true })
    let candidate = SilentCandidate()
    var election = Election(me: ServerID(1))
    election.look(context)
    var isFirst = true
    var arriving = [candidate.vote]
    while !election.mayBegin, let deadline = election.nextDeadline, deadline < 60_000 {
        while let vote = arriving.popLast() {
            election.received(vote, isFirst: isFirst, knowing: 0, from: candidate.id, context)
            isFirst = false
            let questions = election.outgoing.filter {
                $0.to == candidate.id && candidate.answers($0.notification)
            }
            election.outgoing = []
            arriving += questions.map { _ in candidate.vote }
        }
        context.now = max(context.now, election.nextDeadline ?? deadline)
        election.hitDeadline(context)
        election.outgoing = []
    }
    #expect(election.mayBegin)
    #expect(context.now == settings.bootstrapPatience)
}
