import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import Quorum

// A server must never count votes with an outdated list of members. It takes over every change that
// it can read, and never acknowledges one that it cannot read.

struct UnreadableMembersTests {
    private static let old = config(zxid(1, 0), [1, 2, 3])
    /// Members with ports for TLS, in the format of ZooKeeper 3.10; the second has no other port.
    private static let lines = [
        "server.1=host:101:102:participant;0.0.0.0:2181;0.0.0.0:2281",
        "server.2=host:201:202:participant;;0.0.0.0:2281", "server.4=host:401:402:participant",
    ]
    private static let change = zxid(2, 1)

    /// Returns a reconfig transaction with this text.
    private func proposal(_ lines: [String], at zxid: Zxid = change) -> Proposal {
        let header = TransactionHeader(
            session: SessionID(7), cxid: Xid(1), zxid: zxid, time: 7, type: .reconfig)
        let body = TransactionBody.reconfig(
            "/zookeeper/config", data: Array(lines.joined(separator: "\n").utf8), version: -1)
        return Proposal(zxid: zxid, bytes: Transaction(header: header, body: body).encoded)
    }

    /// Returns server 1, which follows server 2 in epoch 2.
    private func follower(upToDate: Bool = true) -> Lone {
        let lone = Lone(1, Self.old, log: [write(zxid(1, 9))], epoch: 1)
        lone.vote(2, frame(.leading, leader: 2, zxid(1, 9), round: 1, epoch: 2, Self.old))
        lone.vote(3, frame(.following, leader: 2, zxid(1, 9), round: 1, epoch: 2, Self.old))
        lone.offer(2)
        lone.say(.diff, zxid(1, 9))
        guard upToDate else { return lone }
        lone.say(.newLeader, zxid(2, 0), Array(Self.old.text.utf8))
        lone.say(.upToDate, .none)
        return lone
    }

    @Test func `a change to members with ports for TLS counts`() {
        let lone = follower()
        lone.say(proposal(Self.lines))
        #expect(lone.peer.lastSeenMembership.version == Self.change.rawValue)
        #expect(lone.peer.lastSeenMembership.voters == [1, 2, 4].map { ServerID($0) })
    }

    // MARK: Unreadable members

    /// A line of a future release, an unknown role, a list without voters, an unknown key, and no
    /// text.
    static let unreadable = [
        ["server.1=host:101:102:participant;;;1.2.3.4:5"], ["server.1=host:101:102:witness"],
        ["server.1=host:101:102:observer"], ["server.1=host:101:102:participant", "oracle.1=x"], [],
    ]

    private func hasHungUp(_ lone: Lone, over reason: String) -> Bool {
        let link = lone.link
        return lone.effects.contains(.quorumClose(link ?? LinkID(0)))
            && lone.effects.contains {
                if case .note(let text, isWarning: true) = $0 {
                    text.contains(reason)
                } else {
                    false
                }
            }
    }

    @Test(arguments: unreadable)
    func `a change that cannot be read is neither logged nor acknowledged`(
        lines: [String]
    ) {
        for upToDate in [true, false] {
            let lone = follower(upToDate: upToDate)
            lone.effects = []
            lone.say(proposal(lines))
            #expect(lone.log.last?.zxid == zxid(1, 9))
            #expect(hasHungUp(lone, over: "members as \(Self.change) that cannot be read"))
            #expect(lone.peer.status.role == .looking)
        }
    }

    @Test(arguments: unreadable) func `a leader whose members cannot be read is not followed`(
        lines: [String]
    ) {
        let lone = follower(upToDate: false)
        lone.effects = []
        lone.say(.newLeader, zxid(2, 0), Array(lines.joined(separator: "\n").utf8))
        #expect(hasHungUp(lone, over: "the leader's members cannot be read"))
        #expect(lone.peer.status.currentEpoch == Epoch(1))
    }

    @Test(arguments: unreadable) func `an unreadable change in the log stops the start of a server`(
        lines: [String]
    ) {
        let log = [write(zxid(1, 9)), proposal(lines, at: zxid(1, 10)), write(zxid(1, 11))]
        let lone = Lone(1, Self.old, log: log, epoch: 1)
        guard case .fatal(_, let reason) = lone.effects.last else {
            Issue.record("it goes on: \(lone.effects)")
            return
        }
        #expect(reason.contains("\(zxid(1, 10))"))
        #expect(!lone.effects.contains { if case .electionDial = $0 { true } else { false } })
        // A later configuration replaces the unreadable one.
        let later = Lone(1, config(zxid(1, 11), [1, 2, 3]), log: log, epoch: 1)
        #expect(!later.effects.contains { if case .fatal = $0 { true } else { false } })
    }

    /// Server 3 has the same history and votes for server 1.
    ///
    /// The two are a quorum of the members that server 1 knows.
    @Test func `a server that cannot read newer members elects no leader`() {
        func vote(_ text: String) -> [UInt8] {
            var writer = JuteWriter()
            let start = writer.beginFrame()
            Notification(
                state: .looking, leader: ServerID(1), zxid: zxid(1, 9), round: 1, epoch: 1,
                configuration: Array(text.utf8)
            ).write(to: &writer)
            writer.endFrame(start)
            return writer.copyBytes()
        }
        func outcome(_ text: String) -> QuorumStatus.Phase {
            let lone = Lone(1, Self.old, log: [write(zxid(1, 9))], epoch: 1)
            lone.vote(3, vote(text))
            lone.pass(1000)
            return lone.peer.status.phase
        }
        #expect(outcome(Self.old.text) == .discovery)
        #expect(
            outcome("server.1=host:1:2:witness\nversion=100000000") == .discovery, "no later one")
        #expect(outcome("server.1=host:1:2:witness\nversion=100000009") == .election)
        #expect(outcome("server.1=host:1:2:participant\nversion=no number") == .election)
    }

    // MARK: Followers that cannot read members

    @Test func `the first port for TLS needs followers that can read it`() throws {
        let next = try Membership(text: Array(Self.lines.joined(separator: "\n").utf8))
        for (version, isReadable) in [
            (LearnerInfo.protocolVersion, false), (LearnerInfo.versionWithSecureClients, true),
        ] {
            let lone = Lone(1, Self.old, log: [write(zxid(1, 9))], epoch: 1)
            lone.vote(2, frame(.looking, leader: 1, zxid(1, 9), round: 1, epoch: 1, Self.old))
            lone.pass(1000)
            let link = lone.peer.newLink()
            lone.peer.quorumAccepted(link, now: lone.now)
            var info = JuteWriter()
            LearnerInfo(server: ServerID(2), protocolVersion: version, configVersion: 0)
                .write(to: &info)
            for packet in [
                QuorumPacket(.followerInfo, zxid: zxid(1, 0), data: info.copyBytes()),
                QuorumPacket(.ackEpoch, zxid: zxid(1, 9), data: [0, 0, 0, 1]),
                QuorumPacket(.ack, zxid: zxid(2, 0)),
            ] {
                lone.peer.quorumReceived(link, packet.encoded.rawSpan, now: lone.now)
                lone.drain()
            }
            #expect(lone.peer.status.role == .leading(Epoch(2)))
            #expect(lone.peer.canActivate(Self.old))
            #expect(lone.peer.canActivate(next) == isReadable)
        }
    }
}
