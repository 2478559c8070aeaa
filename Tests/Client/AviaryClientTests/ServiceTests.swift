import AviaryRecords
import Testing

@testable import AviaryClient

/// Servers that DNS lists: the answers of DNS, and what the session does with them.
@Suite struct ServiceTests {
    /// An answer for `zk.test` with two servers, as DNS servers send it.
    ///
    /// The name of the second host ends at the name of the question.
    private static let answer: [UInt8] =
        [0, 7, 0x81, 0x80, 0, 1, 0, 3, 0, 0, 0, 0] + [2] + Array("zk".utf8) + [4]
        + Array("test".utf8) + [0, 0, 33, 0, 1]
        // Another type of record comes first.
        + [0xc0, 12, 0, 5, 0, 1, 0, 0, 0, 9, 0, 2, 0xc0, 12]
        + [0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 9, 0, 11, 0, 0, 0, 0, 8, 133] + [3] + Array("one".utf8)
        + [0]
        + [0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 9, 0, 12, 0, 9, 0, 5, 8, 134] + [3] + Array("two".utf8)
        + [0xc0, 12]

    @Test func `the answer of DNS names hosts and ports`() {
        #expect(
            ServiceRecords.servers(in: Self.answer) == [
                ServerAddress(host: "one", port: 2181),
                ServerAddress(host: "two.zk.test", port: 2182),
            ])
        // The host `.` means that there is no server.
        var none = Self.answer.prefix(12 + 13 + 14)
        none[7] = 2
        none += [0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 9, 0, 7, 0, 0, 0, 0, 8, 133, 0]
        #expect(ServiceRecords.servers(in: Array(none)) == [])
    }

    @Test func `damaged answers are rejected`() {
        for length in 0..<Self.answer.count {
            #expect(ServiceRecords.servers(in: Array(Self.answer.prefix(length))) == nil)
        }
        var loop = Self.answer
        loop.replaceSubrange(12..<14, with: [0xc0, 12])
        #expect(ServiceRecords.servers(in: loop) == nil)
        // Any byte may be wrong; the reader must only come to an end.
        for place in Self.answer.indices {
            for value in [0, 63, 64, 192, 255] as [UInt8] {
                var damaged = Self.answer
                damaged[place] = value
                _ = ServiceRecords.servers(in: damaged)
            }
        }
    }

    @Test func `a session waits for the servers that DNS lists`() {
        var talk = Transcript([], service: "zk")
        talk.start()
        talk.submit(1)
        #expect(talk.take() == ["look up zk"])
        talk.foundServers(["a"])
        talk.dialed()
        talk.accepted()
        #expect(
            talk.take() == ["dial a", "send connect 0x0 zxid 0x0", "now connected", "send 1:4"])
    }

    @Test func `requests fail if DNS lists no server, and the session asks again`() {
        var talk = Transcript([], service: "zk")
        talk.start()
        talk.submit(1)
        talk.foundServers([])
        #expect(talk.take() == ["look up zk", "complete 1 ConnectionLoss", "round failed"])
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        #expect(talk.take() == ["look up zk"])
        // DNS does not answer at all.
        talk.submit(2)
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        #expect(talk.take() == ["complete 2 ConnectionLoss", "round failed"])
        talk.foundServers(["a"])
        #expect(talk.take() == ["dial a"])
    }

    @Test func `a session that has lost its server moves to the new ones`() {
        var talk = Transcript([], service: "zk")
        talk.start()
        talk.foundServers(["a"])
        talk.dialed()
        talk.accepted()
        _ = talk.take()
        talk.now = 5_000
        talk.lost()
        #expect(talk.take() == ["now connecting", "look up zk", "dial a"])
        talk.foundServers(["b"])
        #expect(talk.take() == ["hang up", "dial b"])
        #expect(talk.machine.server == ServerAddress(host: "b", port: 2181))
    }

    @Test func `a session returns to its server although DNS does not answer`() {
        var talk = Transcript([], service: "zk")
        talk.start()
        talk.foundServers(["a"])
        talk.dialed()
        talk.accepted()
        talk.now = 5_000
        talk.lost()
        talk.lost()
        _ = talk.take()
        talk.advance(to: 6_000)
        #expect(talk.take() == ["round failed"])
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        #expect(talk.take() == ["dial a"])
        #expect(talk.now < 7_000)
    }

    @Test func `a session that is served stays where it is`() {
        var talk = Transcript([], service: "zk")
        talk.start()
        talk.foundServers(["a"])
        talk.lost()
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        talk.dialed()
        talk.accepted()
        _ = talk.take()
        talk.foundServers(["b"])
        #expect(talk.take() == [])
        #expect(talk.machine.server == ServerAddress(host: "a", port: 2181))
    }
}
