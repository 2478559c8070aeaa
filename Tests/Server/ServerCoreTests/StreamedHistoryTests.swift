import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import Testing
import Tree

@testable import ServerCore

/// A follower takes its leader's history part by part.
struct StreamedHistoryTests {
    private let leader: ScriptedLeader
    private let last = Zxid(0x1_0000_0001)

    init() throws {
        let disk = try PreparedDisk()
        try disk.writeSnapshot(last, ["/old"])
        leader = try ScriptedLeader(disk.fileSystem) {
            $0.keys.readOnlyModeEnabled = true
            $0.quorum?.snapshotPartSize = 1
            $0.quorum?.pendingSizeMax = 1
        }
        try leader.elect()
        leader.offer(Epoch(2))
    }

    private func has(_ path: Path) -> Bool { leader.replica.tree.find(path) != nil }

    @Test func `no client reads a part of a snapshot, and a lost leader brings the old tree back`()
        throws
    {
        let link = try #require(leader.link)
        leader.pass(3000)
        #expect(leader.replica.isReadOnly)
        leader.say(.snapshot, last.next)
        leader.send(Array(DatabaseStream.stream(["/a", "/b"]).dropLast(30)), on: link)
        leader.pass(4000)
        #expect(has("/a") && !has("/old") && !leader.replica.isServing)
        leader.replica.quorumClosed(link, leader.replica.now)
        leader.pass(4000)
        #expect(has("/old") && !has("/a") && leader.replica.isReadOnly)
    }

    @Test func `a snapshot can arrive byte by byte`() throws {
        let link = try #require(leader.link)
        leader.say(.snapshot, last.next)
        for byte in DatabaseStream.stream(["/a", "/b"]) { leader.send([byte], on: link) }
        leader.say(.newLeader, Epoch(2).start)
        leader.say(.upToDate, .none)
        #expect(has("/b") && !has("/old") && leader.replica.role == .following(ServerID(2)))
    }

    @Test func `a long difference goes to the log and the tree before its end`() throws {
        leader.say(.diff, last.next)
        leader.say(.proposal, last.next, Transaction.creation(last.next).encoded)
        #expect(!has(.named(after: last.next)))
        leader.say(.commit, last.next)
        #expect(has(.named(after: last.next)))
        #expect(try ScriptedLeader(leader.fileSystem).replica.lastZxid == last.next)
    }
}
