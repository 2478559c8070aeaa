import AviaryRecords
import Quorum
import Simulation
import Storage
import Testing

@testable import ServerCore

/// What a learner does while its tree differs from the leader's.
struct TreePollTests {
    private static let last = Zxid(0x1_0000_0001)

    /// Returns a follower that has got a transaction with another digest.
    private func doubting() throws -> ScriptedLeader {
        let disk = try PreparedDisk()
        try disk.writeSnapshot(Self.last)
        let leader = try ScriptedLeader(disk.fileSystem)
        try leader.elect()
        leader.establish(Epoch(1), last: Self.last)
        #expect(leader.replica.isServing)
        var transaction = Transaction.creation(Zxid(0x1_0000_0002))
        transaction.digest = TransactionDigest(treeDigest: 1)
        leader.say(.proposal, transaction.header.zxid, transaction.encoded)
        leader.say(.commit, transaction.header.zxid)
        return leader
    }

    private func rejecting() throws -> ScriptedLeader {
        let leader = try doubting()
        leader.pass(1)
        leader.pass(TreePoll.timeout)
        return leader
    }

    @Test func `it serves no client, and gives up its tree if no majority answers`() throws {
        let leader = try doubting()
        #expect(!leader.replica.isServing && leader.replica.role == .following(ServerID(2)))
        #expect(try rejecting().replica.role == .looking)
    }

    @Test func `after a restart it still asks for a copy, and keeps its files`() throws {
        let files = try rejecting().fileSystem
        files.crash(seed: 1)
        let leader = try ScriptedLeader(files)
        try leader.elect()
        leader.offer(Epoch(3))
        leader.say(.diff, Zxid(0x1_0000_0002))
        leader.offer(Epoch(3))
        #expect(try leader.takePackets().last?.zxid == Zxid.none)
        leader.say(.snapshot, Zxid(0x1_0000_0002))
        leader.send(DatabaseStream.stream([]), on: try #require(leader.link))
        leader.say(.newLeader, Epoch(3).start)
        leader.say(.upToDate, .none)
        let names = try PreparedDisk(files).names
        #expect(leader.replica.isServing)
        #expect(names.contains("differing-100000002") && !names.contains("rejectedHistory"))
    }

    @Test func `it does not start standalone with that tree`() throws {
        let files = try rejecting().fileSystem
        let alone = try ScriptedLeader(files) { $0.quorum = nil }
        #expect(alone.fatal?.contains("aviary recover") == true)
    }

    @Test func `only an answer from after the difference confirms the tree`() {
        var poll = TreePoll()
        _ = poll.differed(at: Zxid(200), now: 0)
        poll.confirmed(at: Zxid(128))
        #expect(poll.isInDoubt)
        poll.confirmed(at: Zxid(200))
        _ = poll.differed(at: Zxid(201), now: 0)
        #expect(!poll.isInDoubt)
    }

    @Test func `a tree that may be a mixture waits for no majority`() {
        var poll = TreePoll()
        _ = poll.differed(at: Zxid(200), mayBeMixed: true, now: 5)
        #expect(poll.isDue(differsFromLeader: true, now: 5) && poll.isOverdue(now: 5))
    }

    @Test func `a copy that differs at once is kept, and one that differs later waits`() {
        for agreesFirst in [false, true] {
            var poll = TreePoll()
            _ = poll.differed(at: Zxid(1), now: 0)
            let first = poll.gaveUp()
            poll.replacedTree()
            if agreesFirst { poll.agreed() }
            _ = poll.differed(at: Zxid(2), now: 0)
            #expect(poll.isInDoubt == agreesFirst)
            let second = poll.gaveUp()
            #expect(first == 0 && second > 0)
        }
    }
}
