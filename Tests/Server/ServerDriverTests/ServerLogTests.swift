import Configuration
import NIOSSL
import ServerCore
import Testing

@testable import ServerDriver

struct ServerLogTests {
    @Test func `a log line is plain text or a single line of JSON`() {
        let text = "a \"b\"\\\n\u{1}"
        let plain = ServerLog(name: "myid:1", LogOptions())
        #expect(
            plain.line(.warning, "late", wallMilliseconds: 784_111_777_005)
                == "1994-11-06 08:49:37,005 WARN  [myid:1] late\n")
        let json = ServerLog(name: "myid:1", LogOptions(isJSON: true))
        #expect(
            json.line(.info, text, wallMilliseconds: 784_111_777_005)
                == "{\"time\":\"1994-11-06T08:49:37.005Z\",\"level\":\"INFO\",\"server\":\"myid:1\","
                + "\"message\":\"a \\\"b\\\"\\\\\\n\\u0001\"}\n")
    }

    @Test
    func `a failed handshake is logged once an hour for each peer, with a hundred lines in all`() {
        var failures = HandshakeFailures()
        #expect(failures.failed("a", "bad", now: 1) == "TLS with a failed: bad")
        #expect(failures.failed("a", "bad", now: 2) == nil)
        #expect(failures.failed("a", "worse", now: 2) != nil)
        #expect(failures.agreed("a") == "TLS with a works now" && failures.agreed("a") == nil)
        let lines = (0..<200).compactMap { failures.failed("p\($0)", "bad", now: 3) }
        #expect(lines.count == 99 && lines.last?.hasPrefix("many handshakes fail") == true)
        #expect(failures.failed("a", "bad", now: 3_600_001) != nil)
    }

    @Test func `snapshots and restores over HTTP have separate rate limits`() {
        var settings = ServerConfiguration.parse("dataDir=/d\n", file: "z").configuration.admin
        settings.rateLimitMilliseconds = 1000
        let gate = AdminGate(settings)
        func moment(_ time: Int64) -> Moment {
            Moment(monotonicMilliseconds: time, wallMilliseconds: time)
        }
        #expect(gate.refusalOfSnapshot(moment(5)) == nil)
        #expect(gate.refusalOfSnapshot(moment(1004))?.status == 429)
        #expect(
            gate.refusalOfNextRestore(moment(6)) == nil && gate.refusalOfRestore(moment(6)) == nil)
        #expect(gate.refusalOfSnapshot(moment(1005)) == nil)
        settings.isSnapshotEnabled = false
        #expect(AdminGate(settings).refusalOfSnapshot(moment(1))?.status == 503)
    }
}
