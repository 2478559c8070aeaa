import AviaryJute
import AviaryRecords
import Formats
import NIOCore
import NIOHTTP1
import ServerCore
import ServerProbes
import Testing

@testable import ServerDriver

/// What the console makes of the answers of the servers.
struct ConsoleDataTests {
    private func member(_ id: Int64, _ host: ByteString = "h", port: UInt16? = 2181) -> Member {
        Member(
            id: ServerID(id), quorum: Endpoint(host: host, port: UInt16(2887 + id)),
            election: Endpoint(host: host, port: UInt16(3887 + id)),
            client: port.map { Endpoint(host: host, port: $0) }, role: .participant)
    }

    private func glance(
        _ id: Int64, _ state: ServerGlance.State, _ zxid: Int64 = 0x1_0000_0000
    ) -> ServerGlance {
        var glance = ServerGlance(id: ServerID(id))
        glance.state = state
        glance.zxid = Zxid(zxid)
        glance.events = [ServerEvent(time: 10 - id, text: "server \(id)")]
        return glance
    }

    private func look(
        _ others: ServerGlance..., of count: Int64 = 3, as state: ServerGlance.State = .follower
    ) -> EnsembleLook {
        let membership = Membership(version: 1, members: (1...count).map { member($0) })
        let answers = others.map { ($0.id, MemberAnswer(glance: $0, partPort: 8080)) }
        var own = glance(1, state)
        own.leader = state == .follower ? ServerID(2) : nil
        var trail = ZxidTrail()
        // All servers have the same for two seconds.
        for second in 1...3 {
            for each in [own] + others {
                trail.add(reading(each.zxid, at: second * 1000), of: each.id)
            }
        }
        return EnsembleLook(
            own, membership, places: [:], Dictionary(uniqueKeysWithValues: answers), trail,
            scheme: "http")
    }

    /// What a server had at a moment, in milliseconds.
    private func reading(_ zxid: Zxid?, at time: Int) -> ZxidTrail.Reading {
        let moment = NIODeadline.uptimeNanoseconds(UInt64(time) * 1_000_000)
        return ZxidTrail.Reading(zxid: zxid ?? .zero, askedAt: moment, answeredAt: moment)
    }

    @Test func `a server is late if it lacks what the leader had before`() {
        let (leader, other) = (ServerID(1), ServerID(2))
        var trail = ZxidTrail()
        func add(_ counter: Int64, of id: ServerID, at time: Int) {
            trail.add(reading(Zxid(0x1_0000_0000 + counter), at: time), of: id)
        }
        // The leader makes 50 changes a millisecond, and answers later than the follower.
        add(50_000, of: other, at: 1000)
        #expect(trail.lag(of: other, behind: leader) == nil)
        add(55_000, of: leader, at: 1100)
        #expect(trail.lag(of: other, behind: leader) == nil)
        add(149_000, of: other, at: 3000)
        add(155_000, of: leader, at: 3100)
        #expect(trail.lag(of: other, behind: leader) == 0)
        #expect(trail.lag(of: leader, behind: leader) == 0)
        #expect(!trail.isLate(other, behind: leader))
        // Now the follower stands still.
        add(149_000, of: other, at: 5000)
        #expect(trail.lag(of: other, behind: leader) == 6000)
        #expect(trail.isLate(other, behind: leader))
        trail.keep([leader])
        #expect(trail.lag(of: other, behind: leader) == nil)
    }

    @Test func `who uses a server survives the way to another one`() throws {
        var usage = Usage()
        (usage[.requests], usage[.time], usage[.sent]) = (812.5, 0.004, 1_000_000)
        let report = UsageReport(
            [
                UsageReport.Row(key: "10.0.0.7", partner: "getData /a \"b\"", usage: usage),
                UsageReport.Row(key: nil, partner: nil, usage: Usage()),
            ], total: usage)
        #expect(UsageReport(part: try #require(JSONValue(parsing: report.part.text))) == report)
        #expect(UsageReport(part: .object([])) == nil)
    }

    @Test func `a whole ensemble may lose a server, and a silent one is unreachable`() {
        let whole = look(glance(2, .leader, 0x1_0000_0005), glance(3, .follower))
        #expect(whole.leader == 2 && whole.mayFail == 1 && whole.answering == 3)
        #expect(whole.servers.map(\.lag) == [5, 0, 5])
        #expect(whole.events.compactMap { $0["server"]?.integer } == [3, 2, 1])
        #expect(ConsoleFinding.of(whole.servers, whole.margin).isEmpty)

        let partial = look(glance(2, .leader, 0x1_0000_0fff))
        #expect(partial.servers.map(\.glance.state) == [.follower, .leader, .unreachable])
        #expect(partial.mayFail == 0)
        let findings = ConsoleFinding.of(partial.servers, partial.margin)
        #expect(findings.map(\.code) == ["server-silent", "no-margin", "server-behind"])
        #expect(findings.first?.remedy == "aviary health --live --server h:2181")

        let alone = look(as: .noQuorum)
        #expect(alone.mayFail == nil && alone.answering == 0)
        #expect(ConsoleFinding.of(alone.servers, alone.margin).first?.code == "no-quorum")
    }

    @Test func `a follower has a majority, although no other server answers the console`() {
        let hidden = look()
        #expect(hidden.leader == 2 && hidden.mayFail == nil && hidden.answering == 1)
        let findings = ConsoleFinding.of(hidden.servers, hidden.margin)
        #expect(findings.map(\.code) == ["server-silent", "server-silent"])
    }

    @Test func `a server's early warnings are findings`() {
        var leader = glance(2, .leader)
        leader.earlyWarnings = ["disks": 1]
        let warned = look(leader, glance(3, .follower))
        let findings = ConsoleFinding.of(warned.servers, warned.margin)
        #expect(findings.map(\.code) == ["trouble-ahead"] && findings.first?.server == 2)
        #expect(findings.first?.text.contains("a disk will soon be full") == true)
    }

    @Test func `only the kinds of requests are shown to every caller`() {
        #expect(["getChildren2", "create"].allSatisfy { UsageReport.isKind($0) })
        #expect(
            !["10.0.0.7", "::1", "10.0.0.7:4711", "session 0x7"].contains { UsageReport.isKind($0) }
        )
    }

    @Test func `nothing is claimed about a server without a known port`() {
        let membership = Membership(
            version: 1, members: [member(1), member(2), member(3, port: nil)])
        let look = EnsembleLook(
            glance(1, .leader), membership, places: [:],
            [ServerID(2): MemberAnswer(glance: glance(2, .follower))], ZxidTrail(),
            scheme: "http")
        #expect(look.servers[2].glance.state == nil && look.mayFail == nil)
        #expect(ConsoleFinding.of(look.servers, look.margin).isEmpty)
        #expect(look.servers[2].json["clientPort"] == nil)
    }

    @Test func `a standalone server is an ensemble of one`() {
        let look = EnsembleLook(
            glance(0, .standalone), Membership(version: 0, members: []), places: [:], [:],
            ZxidTrail(), scheme: "http")
        #expect(look.leader == 0 && look.mayFail == 0 && look.answering == 1)
        #expect(look.servers.first?.json["state"] == .string("standalone"))
    }

    @Test func `figures survive the way between two servers`() throws {
        var sent = glance(2, .readOnly)
        sent.leader = ServerID(3)
        (sent.version, sent.adminPort, sent.connections) = ("3.9.5-aviary", 8081, 7)
        (sent.latencyAverage, sent.syncAverage, sent.latencySum) = (0.25, 1.5, 12)
        sent.earlyWarnings = ["answers": 2, "watches": 1]
        let text = sent.json.text
        #expect(ServerGlance(try #require(JSONValue(parsing: text))) == sent)
        #expect(ServerGlance(.object([])) == nil)
    }

    @Test func `a server of Apache ZooKeeper tells what its words have`() {
        let summary = """
            Zookeeper version: 3.9.5-abc, built on 2026-01-01 00:00 UTC
            Latency min/avg/max: 0/0.4167/9
            Received: 12
            Sent: 11
            Connections: 3
            Outstanding: 1
            Zxid: 0x100000002
            Mode: follower
            Node count: 5
            """
        let few = ServerGlance(id: ServerID(2), summary: summary, figures: nil)
        #expect(few.state == .follower && few.zxid == Zxid(0x1_0000_0002) && few.connections == 2)
        #expect(few.latencyAverage == 0.4167 && few.latencyMax == 9 && few.znodes == 5)
        #expect(few.watches == nil && few.uptime == nil && few.adminPort == nil)
        let more = ServerGlance(
            id: ServerID(2), summary: summary,
            figures: "zk_watch_count\t4\nzk_avg_fsynctime\t1.5\nzk_admin_port\t8080\n"
                + "zk_disks_early_warnings\t1\nzk_answers_early_warnings\t0\n")
        #expect(more.earlyWarnings == ["disks": 1])
        #expect(more.watches == 4 && more.syncAverage == 1.5 && more.adminPort == 8080)
        let absurd = "Mode: follower\nConnections: \(Int64.min)\n"
        #expect(ServerGlance(id: ServerID(2), summary: absurd, figures: nil).connections == 0)
        let refusal = "This ZooKeeper instance is not currently serving requests\n"
        #expect(ServerGlance(id: ServerID(2), summary: refusal, figures: nil).state == .noQuorum)
    }

    @Test func `an answer about sessions has no ids`() throws {
        let ids = [SessionID(0x1234_5678_9abc), SessionID(-5)]
        let question = MemberSessions(ids, needsPaths: true)
        #expect(MemberSessions(question.question.text)?.ids == ids)
        let view = ConnectionView(
            address: nil, idle: 5, received: 7, latencyAverage: 0.5, watchCount: 1,
            watches: ["/a \"b\""])
        let answer = MemberSessions.answer([(1, view), (7, view)]).text
        #expect(!answer.contains("123456789abc"))
        let servers = [ServerID(2), ServerID(3)]
        let found = question.read([ByteBuffer(string: answer), nil], of: servers)
        #expect(found.connections.count == 1 && found.silent == [ServerID(3)])
        #expect(found.connections[ids[1]]?.view == view)
        #expect(found.connections[ids[1]]?.server == ServerID(2))
        #expect(MemberSessions("{}") == nil && MemberSessions("[") == nil)
    }

    @Test func `secrets leave this machine only as protected as they came`() {
        var settings = PartSettings()
        #expect(settings.maySendSecrets(to: "zk2", isSecure: false))
        #expect(!settings.maySendSecrets(to: "zk2", isSecure: true))
        settings.isProtected = true
        #expect(!settings.maySendSecrets(to: "zk2", isSecure: false))
        #expect(settings.maySendSecrets(to: "127.0.0.1", isSecure: true))
    }

    @Test(
        arguments: [
            ("_c_5f2-lock-0000000001", "lock"), ("a1b2__lock__0000000001", "lock"),
            ("_c_5f2-__READ__0000000001", "shared lock"), ("a__rlock__0000000001", "shared lock"),
            ("_c_5f2-latch-0000000001", "election"), ("x-n_0000000001", "election"),
            ("a1__party__0000000001", "group"), ("worker-0000000001", "queue"),
        ] as [(ByteString, String)])
    func `the names of its members tell what a queue is for`(_ name: ByteString, _ kind: String) {
        #expect(QueueKind([name], in: "/a").rawValue == kind)
    }

    @Test func `an election of kazoo is a lock in a place for elections`() {
        let name: ByteString = "a1b2__lock__0000000001"
        #expect(QueueKind([name], in: "/app/leader").rawValue == "election")
        #expect(QueueKind([name], in: "/elections/boss").rawValue == "election")
        #expect(QueueKind([name], in: "/leader/orders").rawValue == "lock")
    }

    @Test func `a change needs its kind, its data and a version that can exist`() {
        func change(_ text: String) -> ZnodeChange? {
            JSONValue(parsing: text).flatMap { ZnodeChange($0, dataMax: 3) }
        }
        #expect(change(#"{"kind": "delete", "version": 2}"#) == .delete(version: 2))
        #expect(change(#"{"kind": "set", "data": "YWI="}"#) == .setData([97, 98], version: -1))
        #expect(change(#"{"kind": "create"}"#) == .create(data: []))
        for text in [
            "{}", #"{"kind": "set"}"#, #"{"kind": "set", "data": "!"}"#,
            #"{"kind": "create", "data": "YWJjZA=="}"#,
            #"{"kind": "delete", "version": 99999999999}"#, #"{"kind": "drop"}"#,
        ] { #expect(change(text) == nil, "\(text)") }
    }
}

/// To which servers the password of a caller goes.
struct ConsoleSecretTests {
    @Test func `a guessed port gets no question with a password`() throws {
        let request = HTTPRequest(
            HTTPRequestHead(
                version: .http1_1, method: .GET, uri: "/", headers: ["Authorization": "digest a:b"])
        )
        var answer = MemberAnswer(glance: ServerGlance(id: ServerID(2)), partPort: 8080)
        let place = ProbeAddress(host: "127.0.0.1", port: 2181)
        #expect(answer.fetch(at: place, for: request, PartSettings()) == nil)
        answer.isPortProven = true
        let fetch = try #require(answer.fetch(at: place, for: request, PartSettings()))
        #expect(fetch.authorization == "digest a:b")
    }
}
