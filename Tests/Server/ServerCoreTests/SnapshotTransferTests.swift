import AviaryJute
import AviaryRecords
import Quorum
import Testing
import Tree

@testable import ServerCore

/// A follower sends its database to an observer in small slices.
struct SnapshotTransferTests {
    private static let epoch = Epoch(2)
    private static let zxids = (1...40).map { Zxid(0x1_0000_0000 + $0) }
    private static let last = Zxid(0x1_0000_0028)
    private let leader: ScriptedLeader
    private let link: LinkID

    init() throws {
        let disk = try PreparedDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(Self.zxids)
        leader = try ScriptedLeader(disk.fileSystem, observersPort: 2191) {
            $0.transferSliceBytes = 100
        }
        try leader.elect()
        leader.establish(Self.epoch, last: Self.last)
        link = leader.introduce(ServerID(8), last: .none)
    }

    /// Lets time pass until the snapshot is sent, and returns the number of steps.
    @discardableResult
    private func finish(step: Int64 = 1) -> Int {
        var count = 0
        while !leader.replica.transfers.isEmpty, count < 100 {
            leader.say(.ping, Self.last)
            leader.pass(step)
            count += 1
        }
        return count
    }

    /// Returns the database that the observer has got, and the packets after it.
    private func received() throws -> (server: StandaloneServer, packets: [QuorumPacket.Kind]) {
        let bytes = leader.observed[link] ?? []
        var reader = JuteReader(bytes.rawSpan)
        while try QuorumPacket(from: &reader, dataSizeMax: 1 << 20).kind != .snapshot {}
        let signature = SnapshotItem.signature
        let start = try #require(bytes.indices.first { bytes[$0...].starts(with: signature) })
        let end = start + signature.count
        let server = try StandaloneServer()
        server.replica.loadSnapshot(Array(bytes[reader.offset..<end]), Self.last)
        try reader.skip(end - reader.offset)
        var kinds: [QuorumPacket.Kind] = []
        while reader.remaining > 0 {
            kinds.append(try QuorumPacket(from: &reader, dataSizeMax: 1 << 20).kind)
        }
        return (server, kinds)
    }

    @Test func `a write during a snapshot follows it, and is not in it`() throws {
        let (digest, zxid) = (leader.replica.tree.digest, Self.epoch.start.next)
        leader.say(.proposal, zxid, Transaction.creation(zxid).encoded)
        leader.say(.commit, zxid)
        #expect(leader.replica.lastZxid == zxid)
        #expect(finish() > 10)
        let (server, packets) = try received()
        #expect(server.replica.tree.digest == digest)
        #expect(packets.filter { $0 != .ping } == [.newLeader, .inform])
    }

    @Test func `a transfer ends although more is written than a slice has`() throws {
        var zxid = Self.epoch.start
        while !leader.replica.transfers.isEmpty {
            for _ in 0..<5 {
                zxid = zxid.next
                leader.say(.proposal, zxid, Transaction.creation(zxid).encoded)
                leader.say(.commit, zxid)
            }
            leader.pass(1)
            try #require(zxid.counter < 1000)
        }
        #expect(try received().packets.count { $0 == .inform } == zxid.counter)
    }

    @Test func `a snapshot for the disk waits for the end of a transfer`() {
        var hasBegun: Bool { leader.lines.contains { $0.text.hasPrefix("Snapshotting") } }
        leader.replica.snapshotWanted(leader.replica.now)
        leader.pass(1)
        #expect(!hasBegun)
        finish()
        #expect(hasBegun)
    }

    @Test func `a snapshot waits for its link, and ends if too much waits`() {
        let sent = leader.observed[link]
        leader.replica.noteBacklog(1 << 20, of: link)
        leader.pass(1)
        #expect(leader.observed[link] == sent && leader.replica.tree.isFrozen)
        leader.replica.noteBacklog(2 << 30, of: link)
        leader.pass(1)
        #expect(leader.observed[link] == sent && !leader.replica.tree.isFrozen)
    }

    @Test func `the next slice is due in a millisecond`() throws {
        #expect(leader.replica.nextDeadline == leader.replica.now.monotonicMilliseconds + 1)
        finish()
        let deadline = try #require(leader.replica.nextDeadline)
        #expect(deadline > leader.replica.now.monotonicMilliseconds + 1)
    }

    @Test func `a snapshot may take longer than initLimit`() throws {
        let quorum = try #require(leader.replica.settings.quorum)
        let limit = Int64(quorum.initLimit) * quorum.tickTime
        #expect(finish(step: limit / 10) > 10)
        #expect(try received().packets.contains(.newLeader))
    }

    @Test(arguments: [false, true])
    func `a snapshot ends with its link`(isLeaderLost: Bool) throws {
        #expect(leader.replica.tree.isFrozen)
        let sent = leader.observed[link]
        let closed = isLeaderLost ? try #require(leader.link) : link
        leader.replica.quorumClosed(closed, leader.replica.now)
        leader.pass(1)
        #expect(!leader.replica.tree.isFrozen && leader.observed[link] == sent)
    }

    @Test func `a server that has lost its leader saves no snapshot of an administrator`() throws {
        let replica = leader.replica
        let download = try replica.beginDownload(replica.now)
        replica.quorumClosed(try #require(leader.link), replica.now)
        let answer = try #require(try replica.advance(download, replica.now))
        #expect(answer.zxid == Self.last && !answer.isSaved)
    }
}

extension Replica {
    /// Returns the database in the form for a learner.
    func snapshotStream() -> [UInt8] {
        SnapshotTransfer(of: self, on: LinkID(0)).next(limitBytes: 1 << 30)?.first ?? []
    }
}
