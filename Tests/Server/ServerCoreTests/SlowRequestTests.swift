import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import Simulation
import Testing

@testable import ServerCore

/// The line about a slow request names what it has waited for.
struct SlowRequestTests {
    private func server(
        _ adjust: (inout ReplicaSettings) -> Void = { _ in }
    ) throws -> StandaloneServer {
        try StandaloneServer {
            $0.tracing.slowMilliseconds = 1000
            adjust(&$0)
        }
    }

    /// Sends a request without waiting for its answer.
    private func send(_ client: RawClient, _ type: OpCode, _ path: Path, xid: Int32 = 100) {
        client.send { writer in
            RequestHeader(xid: Xid(xid), type: type).write(to: &writer)
            if type == .create {
                CreateRequest(path: path, data: [], acl: ACL.open, flags: 0).write(to: &writer)
            } else {
                WatchableRequest(path: path, watch: false).write(to: &writer)
            }
        }
    }

    /// Lets the disk sync after this time.
    private func sync(_ server: StandaloneServer, after milliseconds: Int64) {
        server.pass(milliseconds)
        server.isDiskHeld = false
        server.perform()
    }

    @Test func `a write that waits for the disk, and a read behind it`() throws {
        let server = try server()
        let client = try server.client(address: [10, 0, 0, 7])
        server.isDiskHeld = true
        send(client, .create, "/a")
        server.pass(200)
        send(client, .getData, "/a", xid: 101)
        sync(server, after: 1300)
        #expect(
            server.warnings == [
                "Slow request: create /a of /10.0.0.7:1 took 1500 ms: disk 1500 ms",
                "Slow request: getData /a of /10.0.0.7:1 took 1300 ms: waiting 1300 ms",
            ])
    }

    @Test func `requests below the limit have no line, and 0 turns all lines off`() throws {
        for limit in [0, 1501] as [Int64] {
            let server = try server { $0.tracing.slowMilliseconds = limit }
            let client = try server.client()
            server.isDiskHeld = true
            send(client, .create, "/a")
            sync(server, after: 1500)
            #expect(server.warnings.isEmpty)
        }
    }

    @Test func `time after the sync does not count for the disk`() throws {
        let server = try server()
        let client = try server.client()
        server.isDiskHeld = true
        send(client, .create, "/a")
        server.syncedAt = server.milliseconds + 30
        sync(server, after: 1200)
        #expect(
            server.warnings.first?.hasSuffix("took 1200 ms: waiting 1170 ms, disk 30 ms") == true)
    }

    @Test func `a large answer that leaves slowly`() throws {
        let server = try server()
        let client = try server.client()
        try client.create("/a", Array(repeating: 1, count: 100_000))
        server.sendingTime = 2500
        _ = try client.data("/a")
        #expect(
            server.warnings == [
                "Slow request: getData /a of /127.0.0.1:1 took 2500 ms: sending 2500 ms"
            ])
    }

    @Test func `a request that the server does not take because of others`() throws {
        let server = try server { $0.keys.limits.requestsMax = 1 }
        let (first, second) = (try server.client(), try server.client())
        server.isDiskHeld = true
        send(first, .create, "/a")
        // The driver keeps these bytes until the server takes them.
        var writer = JuteWriter()
        let frame = writer.beginFrame()
        RequestHeader(xid: Xid(1), type: .exists).write(to: &writer)
        WatchableRequest(path: "/", watch: false).write(to: &writer)
        writer.endFrame(frame)
        let bytes = writer.copyBytes()
        #expect(server.replica.clientReceived(second.id, bytes.rawSpan, server.now) == 0)
        sync(server, after: 1100)
        #expect(server.replica.clientReceived(second.id, bytes.rawSpan, server.now) == bytes.count)
        server.perform()
        #expect(
            server.warnings.last
                == "Slow request: exists / of /127.0.0.1:1 took 1100 ms: waiting 1100 ms")
    }

    @Test func `a request that was in the socket while the server was busy`() throws {
        let server = try server()
        let client = try server.client()
        var writer = JuteWriter()
        let frame = writer.beginFrame()
        RequestHeader(xid: Xid(1), type: .exists).write(to: &writer)
        WatchableRequest(path: "/", watch: false).write(to: &writer)
        writer.endFrame(frame)
        let bytes = writer.copyBytes()
        let replica = server.replica
        #expect(
            replica.clientReceived(client.id, bytes.rawSpan, server.now, waited: 1100)
                == bytes.count)
        server.perform()
        #expect(
            server.warnings == [
                "Slow request: exists / of /127.0.0.1:1 took 1100 ms: waiting 1100 ms"
            ])
        // The next one comes in time.
        #expect(replica.clientReceived(client.id, bytes.rawSpan, server.now) == bytes.count)
        server.perform()
        #expect(server.warnings.count == 1)
    }

    @Test func `a session that waits for the disk`() throws {
        let server = try server()
        let client = try server.connection()
        server.isDiskHeld = true
        client.connect()
        sync(server, after: 1000)
        #expect(
            server.warnings == [
                "Slow request: connect of /127.0.0.1:1 took 1000 ms: disk 1000 ms"
            ])
    }

    @Test func `of many slow requests, some have a line and the others are counted`() throws {
        let server = try server()
        let client = try server.client()
        server.isDiskHeld = true
        for number in 0..<300 { send(client, .create, "/\(number)", xid: Int32(number)) }
        sync(server, after: 1000)
        #expect(server.warnings.count == 5)
        server.pass(1000)
        #expect(server.warnings.count == 6)
        #expect(server.warnings.last?.hasPrefix("Slow requests: 295 more") == true)
        #expect(server.replica.slowRequests.count == 300)
        #expect(server.replica.slowRequests.nextDeadline == nil)
    }

    @Test func `slow requests that are too many to explain count as dropped spans`() throws {
        let server = try server { $0.tracing.exportsSpans = true }
        let client = try server.client()
        server.isDiskHeld = true
        for number in 0..<300 { send(client, .create, "/\(number)", xid: Int32(number)) }
        sync(server, after: 1000)
        #expect(server.exported.count { $0.type == .create } == 100)
        // Each has at least one part, which is a span too.
        #expect(
            server.replica.metricSamples(server.now).contains(
                MetricSample("span_dropped_count", .counter(400))))
    }

    @Test func `a path cannot imitate another line, and has a limit`() {
        #expect(Path("/a\nERROR\u{1b}\u{2028}\u{202e}b").inLog == "/a?ERROR???b")
        #expect(Path("/é").inLog == "/é")
        #expect(Path(String(repeating: "ü", count: 201)).inLog.count == 201)
        #expect(Path(Array(repeating: 0xff, count: 10_000)).inLog.unicodeScalars.count == 201)
    }

    @Test func `a follower tells the way to the leader from the quorum`() throws {
        let last = Zxid(0x1_0000_0001), session = Zxid(0x2_0000_0001), write = Zxid(0x2_0000_0002)
        let disk = try PreparedDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog([last])
        let leader = try ScriptedLeader(disk.fileSystem) { $0.tracing.slowMilliseconds = 1000 }
        try leader.elect()
        leader.establish(Epoch(2), last: last)
        let client = ConnectionID(1)
        leader.connect(client)
        leader.client(client) {
            ConnectRequest(
                lastZxidSeen: .zero, timeout: 30_000, session: .none, password: [], readOnly: false
            ).write(to: &$0)
        }
        try commit(session, .createSession(timeout: 30_000), leader)
        leader.client(client) {
            RequestHeader(xid: Xid(1), type: .create).write(to: &$0)
            CreateRequest(path: "/a", data: [], acl: ACL.open, flags: 0).write(to: &$0)
        }
        let create = CreateTransaction(
            path: "/a", data: [], acl: ACL.open, type: .create, isEphemeral: false,
            parentCVersion: 1)
        try commit(write, .create(create), leader, after: (700, 500))
        #expect(
            leader.warnings.last
                == "Slow request: create /a of /127.0.0.1:1 took 1200 ms: leader 700 ms, quorum 500 ms"
        )
    }

    /// Lets the leader propose and commit the request that the follower has forwarded last.
    private func commit(
        _ zxid: Zxid, _ body: TransactionBody, _ leader: ScriptedLeader,
        after pauses: (Int64, Int64) = (0, 0)
    ) throws {
        let packet = try #require(try leader.takePackets().last { $0.kind == .request })
        let request = try ForwardedRequest(packet: packet)
        leader.pass(pauses.0)
        let header = TransactionHeader(
            session: request.session, cxid: request.cxid, zxid: zxid, time: 1, type: body.type)
        leader.say(.proposal, zxid, Transaction(header: header, body: body).encoded)
        leader.pass(pauses.1)
        leader.say(.commit, zxid)
    }
}

struct StageTimestampsTests {
    @Test func `one entry covers all transactions that pass together`() {
        var times = StageTimestamps(interval: 10)
        times.passed(through: Zxid(5), at: 100)
        times.passed(through: Zxid(9), at: 120)
        times.passed(through: Zxid(12), at: 125)
        #expect([1, 5, 6, 9].map { times.time(of: Zxid($0)) } == [100, 100, 125, 125])
        #expect(times.time(of: Zxid(12)) == 125 && times.time(of: Zxid(13)) == nil)
    }

    @Test func `old transactions are forgotten, and zxids that are assigned again count anew`() {
        var times = StageTimestamps(interval: 1)
        for number in 1...1000 as ClosedRange<Int64> {
            times.passed(through: Zxid(number), at: number * 10)
        }
        #expect(times.time(of: Zxid(744)) == nil && times.time(of: Zxid(745)) == 7450)
        times.passed(through: Zxid(800), at: 20_000)
        #expect(times.time(of: Zxid(800)) == 20_000 && times.time(of: Zxid(801)) == nil)
    }

    @Test func `a report that comes too late changes nothing`() {
        var times = StageTimestamps(interval: 1)
        times.passed(through: Zxid(5), at: 100)
        times.passed(through: Zxid(7), at: 200)
        times.passed(through: Zxid(6), at: 150)
        #expect([5, 6, 7].map { times.time(of: Zxid($0)) } == [100, 200, 200])
    }
}
