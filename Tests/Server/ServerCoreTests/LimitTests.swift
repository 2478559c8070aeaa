import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

/// Limits for clients that are too many, are silent, or ask for too much at once.
struct LimitTests {
    private func server(
        _ adjust: @escaping (inout LimitConfiguration) -> Void
    ) throws -> StandaloneServer {
        try StandaloneServer { adjust(&$0.keys.limits) }
    }

    // MARK: Number

    @Test(arguments: [(3, 0), (0, 3)])
    func `a server full of clients still answers monitors, and refuses further clients`(
        _ perAddressMax: Int, _ allMax: Int
    ) throws {
        let server = try StandaloneServer {
            $0.keys.connectionsPerAddressMax = perAddressMax
            $0.keys.connectionsMax = allMax
        }
        let clients = try (0..<3).map { _ in try server.client() }
        #expect(try server.word("srvr").contains("Mode: standalone"))
        #expect(try server.word("mntr").contains("zk_num_alive_connections\t4"))
        let refused = try server.connection()
        refused.connect()
        #expect(refused.isClosed)
        #expect(refused.takeBytes().isEmpty)

        // A connection beyond the limit is accepted if another client leaves before it asks for a
        // session.
        let patient = try server.connection()
        clients[0].disconnect()
        patient.connect()
        #expect(!patient.isClosed)
        #expect(!patient.takeBytes().isEmpty)
        #expect(try clients[1].has("/"))
    }

    @Test func `monitors cannot take all connections either`() throws {
        var places = ConnectionPlaces(perAddressMax: 1, max: 0)
        let address: [UInt8] = [127, 0, 0, 1]
        var taken = (0..<20).map { _ in places.take(address) }
        #expect(taken == [.client] + Array(repeating: .visitor, count: 16) + [nil, nil, nil])
        taken = (1...255).map { places.take([10, 0, 0, $0]) }
        #expect(taken.allSatisfy { $0 == .client })
        places.leave(address, .visitor)
        let last = [places.take(address), places.take(address)]
        #expect(last == [.visitor, nil])
    }

    // MARK: Handshakes

    private func throttle(
        _ tokens: Int64, weighs: Bool = false, fillTime: Int64 = 100
    ) -> HandshakeThrottle {
        var limits = LimitConfiguration()
        limits.handshakeTokensMax = tokens
        limits.handshakeFillTime = fillTime
        limits.weighsHandshakes = weighs
        return HandshakeThrottle(limits, now: 0)
    }

    private func admitted(
        _ throttle: inout HandshakeThrottle, _ kinds: [HandshakeThrottle.Kind], now: Int64
    ) -> [Bool] {
        kinds.map { throttle.admits($0, now: now) }
    }

    @Test func `handshakes are admitted while there are tokens, which return with time`() {
        var throttle = throttle(2)
        let all = Array(repeating: HandshakeThrottle.Kind.globalSession, count: 3)
        let first = admitted(&throttle, all, now: 50)
        let soon = admitted(&throttle, all, now: 100)
        let later = admitted(&throttle, all, now: 201)
        let atLast = admitted(&throttle, all, now: .max)
        #expect(first == [true, true, false])
        #expect(soon == [false, false, false])
        #expect(later == [true, true, false])
        #expect(atLast == [true, true, false])
    }

    @Test func `handshakes take different numbers of tokens if weights are enabled`() {
        var throttle = throttle(6, weighs: true)
        let answers = admitted(
            &throttle, [.globalSession, .renewal, .renewal, .localSession, .localSession], now: 0)
        #expect(answers == [true, true, false, true, false])
    }

    @Test func `without a limit every handshake is admitted`() {
        var throttle = throttle(0)
        let admitted = (0..<1000).count { _ in throttle.admits(.globalSession, now: 0) }
        #expect(admitted == 1000)
    }

    // MARK: Silence

    @Test func `a silent connection without a session is closed`() throws {
        let server = try server { $0.sessionlessTimeout = 1000 }
        let silent = try server.connection()
        server.pass(900)
        #expect(!silent.isClosed)
        server.pass(1200)
        #expect(silent.isClosed)
    }

    @Test func `a connection with a session may be silent as long as the session lives`() throws {
        let server = try server { $0.sessionlessTimeout = 1000 }
        let client = try server.client()
        server.pass(100_000)
        #expect(!client.isClosed)
        #expect(try client.has("/"))
    }

    // MARK: Size

    @Test func `a large request beyond the limit closes its connection`() throws {
        let server = try server {
            $0.largeRequestSize = 100
            $0.largeRequestsMax = 1000
        }
        let client = try server.client()
        for number in 0..<5 {
            let path = Path("/\(number)")
            #expect(try client.create(path, Array(repeating: 1, count: 800)).error == .ok)
        }
        client.send { writer in
            RequestHeader(xid: Xid(9), type: .setData).write(to: &writer)
            SetDataRequest(path: "/0", data: Array(repeating: 1, count: 1001), version: -1)
                .write(to: &writer)
        }
        #expect(client.isClosed)
        #expect(try server.client().create("/a").error == .ok)
    }

    @Test func `the servers of an ensemble share the limit of unanswered requests`() {
        let members = (1...5).map { number in
            let place = Endpoint(host: "host", port: UInt16(number))
            return Member(
                id: ServerID(Int64(number)), quorum: place, election: place, client: nil,
                role: number < 5 ? .participant : .observer)
        }
        func limit(_ count: Int) -> Int {
            let membership = Membership(version: 0, members: Array(members.prefix(count)))
            let settings = ReplicaSettings(
                server: ServerID(1), quorum: nil, membership: membership)
            return Replica.outstandingMax(settings, membership)
        }
        #expect([0, 1, 2, 3, 4, 5].map(limit) == [1000, 1000, 1000, 500, 333, 333])
    }
}
