import AviaryRecords
import Configuration
import Formats
import NIOCore
import NIOPosix
import Storage
import Testing

@testable import ServerCore
@testable import ServerDriver
@testable import Simulation

/// A request that took 1.5 s: 0.2 s for the disk, the rest for the quorum.
private func trace(_ path: Path) -> RequestTrace {
    let connection = ServerCore.Connection(
        id: ConnectionID(1), address: [10, 0, 0, 7], port: 4311, .client,
        now: Moment(monotonicMilliseconds: 0, wallMilliseconds: 0))
    var trace = RequestTrace(.setData, path, of: connection, since: 1000)
    trace.spend(until: 1200, on: .disk)
    trace.spend(until: 2500, on: .quorum)
    return trace
}

struct SpanTests {
    @Test func `a request is a span, and each part of its time a child`() throws {
        let batch = SpanBatch(
            traces: [trace("/a\"\n")],
            resource: SpanBatch.Resource(server: ServerID(2), ensemble: "local", version: "3"),
            now: Moment(monotonicMilliseconds: 3000, wallMilliseconds: 1_700_000_000_000), seed: 1)
        let all = try #require(JSONValue(parsing: batch.json.text))
        let server = try #require(all["resourceSpans"]?.elements.first)
        let spans = try #require(server["scopeSpans"]?.elements.first?["spans"]?.elements)
        #expect(spans.map { $0["name"]?.string } == ["setData", "disk", "quorum"])
        #expect(
            spans.map { $0["startTimeUnixNano"]?.string } == [
                "1699999998000000000", "1699999998000000000", "1699999998200000000",
            ])
        #expect(
            spans.map { $0["endTimeUnixNano"]?.string } == [
                "1699999999500000000", "1699999998200000000", "1699999999500000000",
            ])
        #expect(Set(spans.map { $0["traceId"]?.string }).count == 1)
        #expect(Set(spans.map { $0["spanId"]?.string }).count == 3)
        #expect(spans[1]["parentSpanId"] == spans[0]["spanId"])
        #expect(spans[0]["traceId"]?.string?.count == 32 && spans[0]["parentSpanId"] == nil)
    }

    @Test(
        arguments: [
            ("{}", 0), ("", 0), ("{\"partialSuccess\":{}}", 0), ("[1]", 0),
            ("{\"partialSuccess\":{\"rejectedSpans\":\"3\",\"errorMessage\":\"full\"}}", 3),
            ("{\"partialSuccess\":{\"rejectedSpans\":4}}", 4),
        ])
    func `a collector tells how many spans it refuses`(_ answer: String, _ count: Int) {
        #expect(SpanBatch.refusedCount(answer) == count)
    }

    @Test(
        arguments: [
            ("120", 120), ("0", 0), ("18446744073709551615", 3600), ("-1", 10), (nil, 10),
            ("Sun, 06 Nov 1994 08:49:37 GMT", 10),
        ] as [(String?, Int64)])
    func `a collector chooses the pause, up to an hour`(_ header: String?, _ seconds: Int64) {
        #expect(SpanSender.pause(retryAfter: header) == .seconds(seconds))
    }

    @Test func `without a collector, spans are dropped and counted, and memory is bounded`() throws
    {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        // Nothing listens at this port any more.
        let listener = try ServerBootstrap(group: loop).bind(host: "127.0.0.1", port: 0).wait()
        let port = try #require(listener.localAddress?.port)
        try listener.close().wait()
        let collector = try #require(HTTPAddress("http://127.0.0.1:\(port)"))
        let dropped = loop.makePromise(of: Int.self)
        try loop.submit {
            var count = 0
            let sender = SpanSender(
                to: collector, .init(server: ServerID(1), ensemble: nil, version: "3"), loop: loop,
                httpLoop: loop, serverLog: ServerLog(name: "test", LogOptions(least: .error))
            ) { sent, lost in
                #expect(sent == 0)
                count += lost
                // One request more than may wait, and the first batch of 500, with three spans each.
                if count == 501 * 3 { dropped.succeed(count) }
            }
            for _ in 0...2000 { sender.take(trace("/a")) }
            #expect(count == 3)
        }.wait()
        #expect(try dropped.futureResult.wait() == 1503)
    }
}

struct DiskSpacesTests {
    @Test func `two directories on one disk are one disk`() throws {
        let fileSystem = SimulatedFileSystem()
        let spaces = DiskSpaces(DataDirectories(data: "/", dataLog: "/"), in: fileSystem).measure()
        #expect(spaces.map(\.name) == ["dataDir"])
    }
}
