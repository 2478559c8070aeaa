import AviaryJute
import AviaryRecords
import Testing

@testable import Quorum

/// A leader with ten transactions that keeps two in memory.
///
/// Server 3 follows it, and server 2 is far behind.
private struct LeaderHarness {
    static let first = Zxid(0x1_0000_0001)
    static let last = Zxid(0x1_0000_000a)
    static let begun = Zxid(0x2_0000_0000)

    var context: PeerContext
    var leader: Leader
    var effects: [QuorumEffect] = []
    private var bytes: [LinkID: [UInt8]] = [:]
    private(set) var late = LinkID(0)

    init(factor: Double = 0) {
        var settings = QuorumSettings(myID: ServerID(1))
        settings.committedLogCountMax = 2
        settings.snapshotSizeFactor = factor
        var history = History(
            QuorumHistory(lastLogged: .zero, acceptedEpoch: Epoch(1), currentEpoch: Epoch(1)),
            settings: settings)
        var zxid = Self.first
        while zxid <= Self.last {
            history.append(LeaderHarness.proposal(zxid))
            _ = history.deliverFirst()
            zxid = zxid.next
        }
        history.becameDurable(through: Self.last)
        let members = [1, 2, 3].map { (number: Int64) in
            let host = Endpoint(host: "host", port: UInt16(number))
            return Member(
                id: ServerID(number), quorum: host, election: host, client: nil,
                role: .participant)
        }
        context = PeerContext(
            settings: settings, history: history,
            membership: Membership(version: 0, members: members), lastSeen: nil,
            isReadable: { _ in true })
        leader = Leader(&context)
        let link = join(ServerID(3), at: Self.last)
        say(link, .ack, Self.begun)
        take()
    }

    static func proposal(_ zxid: Zxid) -> Proposal { Proposal(zxid: zxid, bytes: [7]) }

    static func proposals(_ range: ClosedRange<Int64>) -> [Proposal] {
        range.map { proposal(Zxid(0x1_0000_0000 + $0)) }
    }

    /// Connects a server that introduces itself and promises the epoch.
    mutating func join(_ server: ServerID, at zxid: Zxid) -> LinkID {
        let link = context.newLink()
        leader.accepted(link, &context)
        var info = JuteWriter()
        LearnerInfo(server: server, configVersion: 0).write(to: &info)
        say(link, .followerInfo, Epoch(1).start, info.copyBytes())
        say(link, .ackEpoch, zxid, [0, 0, 0, 1])
        take()
        return link
    }

    mutating func joinLate() { late = join(ServerID(2), at: Zxid(0x1_0000_0003)) }

    mutating func say(
        _ link: LinkID, _ kind: QuorumPacket.Kind, _ zxid: Zxid, _ data: [UInt8]? = nil
    ) {
        let packet = QuorumPacket(kind, zxid: zxid, data: data).encoded
        leader.received(link, packet.rawSpan, &context)
    }

    mutating func read(_ range: ClosedRange<Int64>, isLast: Bool) {
        leader.logRead(late, LeaderHarness.proposals(range), isLast: isLast, &context)
        take()
    }

    /// Proposes a new transaction and commits it.
    mutating func commit() {
        let zxid = leader.nextZxid
        leader.propose(LeaderHarness.proposal(zxid), &context)
        context.history.becameDurable(through: zxid)
        leader.logged(&context)
        say(LinkID(1), .ack, zxid)
        take()
    }

    mutating func take() {
        for effect in context.effects.take() {
            if case .quorumSend(let link, let more) = effect { bytes[link, default: []] += more }
            effects.append(effect)
        }
    }

    /// Returns the packets sent to the late server, as kinds and zxids.
    mutating func takeSent() -> [String] {
        let all = bytes.removeValue(forKey: late) ?? []
        var reader = JuteReader(all.rawSpan)
        var sent: [String] = []
        while reader.remaining > 0 {
            guard let packet = try? QuorumPacket(from: &reader, dataSizeMax: 1 << 20) else {
                sent.append("no packet")
                break
            }
            sent.append("\(packet.kind.rawValue) \(packet.zxid.hex)")
        }
        return sent
    }

    /// Returns how often an effect was requested.
    func count(_ effect: QuorumEffect) -> Int { effects.count { $0 == effect } }
}

/// Returns PROPOSAL and COMMIT for each zxid, in the form of `takeSent`.
private func committed(_ zxids: [Int64]) -> [String] {
    zxids.flatMap { ["2 \(Zxid($0).hex)", "4 \(Zxid($0).hex)"] }
}

private func old(_ range: ClosedRange<Int64>) -> [String] {
    committed(range.map { 0x1_0000_0000 + $0 })
}

private let newLeader = "10 200000000"

/// Reads the log on disk for a learner that lacks more than memory holds.
struct LogReadingTests {
    @Test func `the log is sent in pieces, and the rest comes from memory`() {
        var harness = LeaderHarness()
        #expect(harness.leader.isEstablished)
        harness.joinLate()
        let wanted = QuorumEffect.readLog(
            harness.late, after: Zxid(0x1_0000_0003), through: LeaderHarness.last)
        #expect(harness.count(wanted) == 1)
        _ = harness.takeSent()
        harness.read(4...6, isLast: false)
        #expect(harness.takeSent() == ["13 10000000a"] + old(4...6))
        #expect(harness.count(.readMoreLog(harness.late)) == 1)
        harness.read(7...10, isLast: true)
        #expect(harness.takeSent() == old(7...10) + [newLeader])
        harness.say(harness.late, .ack, LeaderHarness.begun)
        harness.take()
        #expect(harness.takeSent() == ["12 ffffffffffffffff"])
    }

    @Test func `later commits follow from memory, and then open proposals`() {
        var harness = LeaderHarness()
        harness.joinLate()
        _ = harness.takeSent()
        harness.commit()
        harness.leader.propose(LeaderHarness.proposal(Zxid(0x2_0000_0002)), &harness.context)
        harness.take()
        #expect(harness.takeSent().isEmpty)
        harness.read(4...10, isLast: true)
        let expected =
            ["13 200000001"] + old(4...10) + committed([0x2_0000_0001]) + [
                "2 200000002", newLeader,
            ]
        #expect(harness.takeSent() == expected)
        harness.commit()
        #expect(harness.takeSent() == ["2 200000003", "4 200000002", "4 200000003"])
    }

    @Test func `reading continues if memory has moved on, but only a few times`() {
        var harness = LeaderHarness()
        harness.joinLate()
        for _ in 1...3 { harness.commit() }
        _ = harness.takeSent()
        harness.read(4...10, isLast: true)
        let next = QuorumEffect.readLog(
            harness.late, after: LeaderHarness.last, through: Zxid(0x2_0000_0003))
        #expect(harness.count(next) == 1)
        var zxid: Int64 = 0x2_0000_0003
        for _ in 1...3 {
            for _ in 1...3 { harness.commit() }
            harness.leader.logRead(
                harness.late, [LeaderHarness.proposal(Zxid(zxid))], isLast: true, &harness.context)
            harness.take()
            zxid += 3
        }
        #expect(harness.count(.quorumClose(harness.late)) == 1)
        harness.joinLate()
        #expect(harness.count(.sendSnapshot(harness.late, zxid: Zxid(zxid))) == 1)
    }

    @Test func `a learner gets a snapshot if the log cannot be read`() {
        var harness = LeaderHarness()
        harness.joinLate()
        _ = harness.takeSent()
        harness.leader.logReadFailed(harness.late, "it is too large", &harness.context)
        harness.take()
        #expect(harness.count(.sendSnapshot(harness.late, zxid: LeaderHarness.last)) == 1)
        #expect(harness.takeSent() == ["15 10000000a", newLeader])
    }

    @Test func `an incomplete log closes the link, and the next link gets a snapshot`() {
        var harness = LeaderHarness()
        harness.joinLate()
        harness.read(4...6, isLast: false)
        harness.leader.logReadFailed(harness.late, "it is torn", &harness.context)
        harness.take()
        #expect(harness.count(.quorumClose(harness.late)) == 1)
        #expect(harness.count(.stopReadingLog(harness.late)) == 1)
        harness.joinLate()
        #expect(harness.count(.sendSnapshot(harness.late, zxid: LeaderHarness.last)) == 1)
        // This happens once. If the server connects again, the log may be read for it.
        harness.joinLate()
        let wanted = QuorumEffect.readLog(
            harness.late, after: Zxid(0x1_0000_0003), through: LeaderHarness.last)
        #expect(harness.count(wanted) == 1)
    }

    @Test func `a last piece that ends too early closes the link`() {
        var harness = LeaderHarness()
        harness.joinLate()
        harness.read(4...6, isLast: true)
        #expect(harness.count(.quorumClose(harness.late)) == 1)
    }

    @Test func `a lost learner ends the reading, and late pieces are dropped`() {
        var harness = LeaderHarness()
        harness.joinLate()
        harness.leader.closed(harness.late, &harness.context)
        harness.take()
        #expect(harness.count(.stopReadingLog(harness.late)) == 1)
        _ = harness.takeSent()
        harness.read(4...10, isLast: true)
        #expect(harness.takeSent().isEmpty)
    }

    @Test func `a leader that steps down stops reading`() {
        var harness = LeaderHarness()
        harness.joinLate()
        harness.leader.shutDown(&harness.context)
        harness.take()
        #expect(harness.count(.stopReadingLog(harness.late)) == 1)
    }

    @Test func `a learner that sends a packet while its log is read is dropped`() {
        var harness = LeaderHarness()
        harness.joinLate()
        harness.say(harness.late, .ack, LeaderHarness.begun)
        harness.take()
        #expect(harness.count(.quorumClose(harness.late)) == 1)
        #expect(harness.count(.stopReadingLog(harness.late)) == 1)
    }

    @Test func `a negative snapshotSizeFactor disables reading the log`() {
        var harness = LeaderHarness(factor: -1)
        harness.joinLate()
        #expect(harness.count(.sendSnapshot(harness.late, zxid: LeaderHarness.last)) == 1)
    }
}
