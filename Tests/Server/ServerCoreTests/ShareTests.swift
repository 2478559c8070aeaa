import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

/// A server whose driver makes a turn only when the test asks for one.
private final class Crowd {
    let server: StandaloneServer
    private var unread: [ConnectionID: [UInt8]] = [:]

    init(_ adjust: (inout ReplicaSettings) -> Void = { _ in }) throws {
        server = try StandaloneServer {
            $0.shares = ShareSettings()
            $0.shares.turnWork = 20
            adjust(&$0)
        }
    }

    func clients(_ count: Int, at host: UInt8, as user: String? = nil) throws -> [RawClient] {
        try (0..<count).map { _ in
            server.replica.beginTurn()
            let client = try server.client(address: [10, 0, 0, host])
            if let user { try client.authenticate("digest", user) }
            return client
        }
    }

    func read(_ count: Int, _ clients: [RawClient], watch: Bool = false) {
        send(count, .getData, clients) { WatchableRequest(path: "/", watch: watch).write(to: &$0) }
    }

    func write(_ count: Int, size: Int = 1, _ clients: [RawClient]) {
        let data = [UInt8](repeating: 1, count: size)
        send(count, .setData, clients) {
            SetDataRequest(path: "/", data: data, version: -1).write(to: &$0)
        }
    }

    private func send(
        _ count: Int, _ type: OpCode, _ clients: [RawClient], _ body: (inout JuteWriter) -> Void
    ) {
        var writer = JuteWriter()
        for xid in 1...count {
            let frame = writer.beginFrame()
            RequestHeader(xid: Xid(Int32(xid)), type: type).write(to: &writer)
            body(&writer)
            writer.endFrame(frame)
        }
        for client in clients { unread[client.id, default: []] += writer.copyBytes() }
        feed()
    }

    private func feed() {
        for id in unread.keys.sorted() where server.replica.takesRequests(of: id) {
            let bytes = unread[id] ?? []
            unread[id]?.removeFirst(server.replica.clientReceived(id, bytes.rawSpan, server.now))
        }
        server.perform()
    }

    func turns(_ count: Int) {
        for _ in 0..<count {
            server.replica.beginTurn()
            server.perform()
            while server.replica.resumeNext(server.now) { feed() }
        }
    }

    /// Returns the number of frames that the clients have got since the last call.
    func frames(_ clients: [RawClient]) -> Int {
        clients.reduce(0) { $0 + Array(AnyIterator($1.takeFrame)).count }
    }
}

struct ShareTests {
    @Test(arguments: [1, 2] as [UInt8])
    func `a light client is served in the next turn, also at a heavy one's address`(host: UInt8)
        throws
    {
        let crowd = try Crowd()
        let (heavy, light) = (try crowd.clients(10, at: 1), try crowd.clients(1, at: host))
        crowd.read(1000, heavy)
        crowd.turns(30)
        for _ in 0..<30 {
            crowd.read(1, light)
            crowd.turns(1)
            #expect(crowd.frames(light) == 1)
        }
    }

    @Test func `a heavy client that is alone gets every turn whole`() throws {
        let crowd = try Crowd()
        let heavy = try crowd.clients(3, at: 1)
        crowd.read(100, heavy)
        crowd.turns(14)
        #expect(crowd.frames(heavy) == 300)
        #expect(!crowd.server.replica.wantsTurn)
    }

    @Test func `shares go by user, else by address, then by connection`() throws {
        let crowd = try Crowd()
        let user = try crowd.clients(2, at: 1, as: "a:b") + crowd.clients(2, at: 2, as: "a:b")
        let (many, one) = (try crowd.clients(10, at: 1), try crowd.clients(1, at: 3))
        crowd.read(2000, user + many + one)
        crowd.turns(150)
        #expect((960...1040).contains(crowd.frames(user)))
        #expect((960...1040).contains(crowd.frames(one)))
        for client in many { #expect((80...120).contains(crowd.frames([client]))) }
    }

    @Test func `the administrator passes a crowd of light clients`() throws {
        let crowd = try Crowd()
        let others = try (1...100).flatMap { try crowd.clients(1, at: $0) }
        let administrator = try crowd.clients(1, at: 1)
        crowd.server.replica.clients[administrator[0].id]?.credentials.append(
            Identity(scheme: "super", id: ""))
        crowd.read(1, others + administrator)
        #expect(try crowd.server.word("ruok") == "imok")
        crowd.turns(1)
        #expect(crowd.frames(administrator) == 1 && crowd.frames(others) < 50)
    }

    @Test func `the writes under way are bounded, and a light write passes the waiting ones`()
        throws
    {
        let crowd = try Crowd { $0.shares.wideWindow = 100_000 }
        let (heavy, light) = (try crowd.clients(4, at: 1), try crowd.clients(1, at: 2))
        crowd.server.isDiskHeld = true
        crowd.write(10, size: 30_000, heavy)
        crowd.turns(50)
        crowd.write(1, light)
        crowd.turns(1)
        #expect(!crowd.server.replica.wantsTurn)
        crowd.server.isDiskHeld = false
        crowd.server.perform()
        #expect(crowd.frames(heavy) == 4 && crowd.frames(light) == 1)
        crowd.turns(50)
        #expect(crowd.frames(heavy) == 36)
        #expect(crowd.server.replica.turns.window.weight == 0)
    }

    @Test func `the window is narrow only while light writers are active`() {
        var window = WriteWindow(ShareSettings())
        window.add(1 << 20)
        window.committed(1 << 20, isHeavy: true, now: 0)
        #expect(window.hasRoom)
        window.committed(WriteWindow.baseWeight, isHeavy: false, now: 1)
        #expect(!window.hasRoom)
        window.committed(1 << 20, isHeavy: true, now: 5000)
        #expect(window.hasRoom)
    }

    @Test func `a delayed session stays alive, and top shows its delay`() throws {
        let crowd = try Crowd { $0.keys.sessionTimeoutMax = 6000 }
        let (heavy, silent) = (try crowd.clients(1, at: 1), try crowd.clients(1, at: 2))
        crowd.read(100, heavy)
        crowd.server.pass(15_000)
        #expect(silent[0].isClosed && !heavy[0].isClosed)
        crowd.turns(5)
        #expect(crowd.frames(heavy) == 100)
        let report = crowd.server.replica.usage(
            by: .client, for: [], isAdministrator: true, crowd.server.now)
        #expect(report.rows.first { $0.key == "10.0.0.1" }?.delay == 15_000)
    }

    @Test func `a handshake that waits for its thread is no silence of the client`() throws {
        let server = try StandaloneServer()
        let client = try server.connection()
        server.replica.clientHandshakeWaits(client.id, true, server.now)
        server.pass(60_000)
        #expect(!client.isClosed)
        server.replica.clientHandshakeWaits(client.id, false, server.now)
        server.pass(30_000)
        #expect(client.isClosed)
    }

    @Test func `a closed connection leaves its queue`() throws {
        let crowd = try Crowd()
        let heavy = try crowd.clients(40, at: 1)
        crowd.read(100, heavy)
        for client in heavy { client.disconnect() }
        crowd.server.pass(DelayedConnections.interval)
        #expect(!crowd.server.replica.wantsTurn && crowd.server.replica.delayed.all.isEmpty)
    }

    @Test func `a burst for a crowd leaves in bounded turns, and before later replies`() throws {
        let crowd = try Crowd {
            $0.shares.notifiedPerTurn = 2
            $0.shares.sharedBytesMin = 20
        }
        let (watchers, writer) = (try crowd.clients(9, at: 1), try crowd.clients(1, at: 2))
        for watcher in watchers {
            try watcher.ask(.addWatch) {
                $0.writeBuffer(Path.root.bytes)
                $0.writeInt32(1)
            }
        }
        crowd.server.isDiskHeld = true
        crowd.write(100, writer)
        crowd.turns(20)
        crowd.server.isDiskHeld = false
        crowd.server.perform()
        #expect(crowd.frames(writer) == 100 && crowd.frames(watchers) == 20)
        crowd.turns(1)
        #expect(crowd.frames(watchers) == 20)
        crowd.read(1, [watchers[8]])
        crowd.turns(50)
        #expect(try watchers[8].takeEvents().count == 100)
        #expect(crowd.frames(watchers) == 761 && !crowd.server.replica.wantsTurn)
    }

    @Test func `notifications leave over several turns, and always before a later reply`() throws {
        let crowd = try Crowd { $0.shares.notifiedPerTurn = 2 }
        let (watchers, writer) = (try crowd.clients(9, at: 1), try crowd.clients(1, at: 2))
        crowd.read(1, watchers, watch: true)
        #expect(crowd.frames(watchers) == 9)
        crowd.write(1, writer)
        #expect(crowd.frames(watchers) == 2)
        #expect(try watchers[8].watchable(.getData, "/").events.count == 1)
        crowd.turns(3)
        #expect(crowd.frames(watchers) == 6)
    }
}
