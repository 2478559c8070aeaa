import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

/// The server warns before something hurts, and once only.
struct EarlyWarningTests {
    private func disk(_ free: Int64) -> [DiskSpace] {
        [DiskSpace(name: "dataDir", path: "/data", freeBytes: free, hasSnapshots: true)]
    }

    private let plenty: Int64 = 100 << 30

    @Test func `an answer near jute maxbuffer, once until it was smaller for a while`() throws {
        let server = try StandaloneServer {
            $0.tracing.warnsAhead = true
            $0.keys.requestSizeMax = 200_000
        }
        let client = try server.client()
        try client.create("/a", Array(repeating: 1, count: 149_000))
        _ = try client.data("/a")
        #expect(server.warnings.isEmpty)
        try client.setData("/a", Array(repeating: 1, count: 150_000))
        for _ in 0..<3 { _ = try client.data("/a") }
        #expect(server.warnings.count == 1)
        #expect(server.warnings[0].contains("the data of /a has 150088 bytes"))
        try client.setData("/a", [])
        for _ in 0..<2 { server.replica.measured(disk(plenty), server.now) }
        try client.setData("/a", Array(repeating: 1, count: 150_000))
        _ = try client.data("/a")
        #expect(server.warnings.count == 2)
        // The danger is over, although the znode is still large.
        try client.setData("/a", Array(repeating: 1, count: 130_000))
        for _ in 0..<2 { server.replica.measured(disk(plenty), server.now) }
        #expect(server.replica.warnings.answers.isEmpty)
    }

    @Test func `a list of children before any client reads it, and again after a start`() throws {
        func adjust(_ settings: inout ReplicaSettings) {
            settings.tracing.warnsAhead = true
            settings.keys.requestSizeMax = 100_000
        }
        let server = try StandaloneServer { adjust(&$0) }
        let client = try server.client()
        for number in 0..<800 {
            try client.create("/\(String(repeating: "n", count: 100))\(number)")
        }
        #expect(server.warnings.count == 1)
        #expect(server.warnings[0].hasPrefix("The list of the 768 children of / has"))
        let restarted = try StandaloneServer(server.fileSystem) { adjust(&$0) }
        #expect(restarted.warnings.count == 1)
        #expect(restarted.warnings[0].hasPrefix("The list of the 801 children of / has"))
        #expect(
            restarted.replica.metricSamples(server.now).contains(
                MetricSample("early_warnings", label: "answers", .gauge(1))))
        // The log has all of them, but most are gone at its end.
        for number in 0..<700 {
            try client.delete("/\(String(repeating: "n", count: 100))\(number)")
        }
        #expect(try StandaloneServer(server.fileSystem) { adjust(&$0) }.warnings.isEmpty)
    }

    @Test func `a change that will notify very many clients`() throws {
        let server = try StandaloneServer {
            $0.tracing.warnsAhead = true
            $0.keys.connectionsPerAddressMax = 0
        }
        let first = try server.client()
        try first.create("/small")
        try first.create("/large", Array(repeating: 1, count: 700_000))
        for _ in 0..<1000 {
            let client = try server.client()
            _ = try client.watchable(.getData, "/small", watch: true)
            _ = try client.watchable(.exists, "/large", watch: true)
        }
        #expect(server.warnings.count == 1)
        #expect(server.warnings[0].hasPrefix("The next change of /large notifies 824 clients"))
        // The clients set their watches again after each change.
        server.replica.measured(disk(plenty), server.now)
        #expect(server.replica.warnings.crowds.count == 1)
        try first.setData("/large", [])
        for _ in 0..<2 { server.replica.measured(disk(plenty), server.now) }
        #expect(server.replica.warnings.crowds.isEmpty)
    }

    @Test func `a znode that grows while many clients watch it all the time`() throws {
        let server = try StandaloneServer {
            $0.tracing.warnsAhead = true
            $0.keys.connectionsPerAddressMax = 0
        }
        let writer = try server.client()
        try writer.create("/a")
        for _ in 0..<900 {
            try server.client().ask(.addWatch) {
                AddWatchRequest(path: "/a", mode: .persistent).write(to: &$0)
            }
        }
        #expect(server.warnings.isEmpty)
        try writer.setData("/a", Array(repeating: 1, count: 700_000))
        #expect(server.warnings.count == 1)
        #expect(server.warnings[0].contains("all others wait for about 274 ms"))
        // The clients still watch it, but a small value costs them little.
        try writer.setData("/a", [])
        for _ in 0..<2 { server.replica.measured(disk(plenty), server.now) }
        #expect(server.replica.warnings.crowds.isEmpty)
    }

    @Test func `a disk without room for the next snapshot`() throws {
        let server = try StandaloneServer()
        for free in [200, 60, 50, 100, 130, 60] as [Int64] {
            server.replica.measured(disk(free << 20), server.now)
        }
        server.perform()
        #expect(server.warnings.count == 2)
        #expect(server.warnings[0].hasPrefix("Only 60 MiB are free at /data (dataDir)"))
    }

    @Test func `the growth of the last hour tells when a disk is full`() {
        var forecast = DiskForecast()
        var warnedAt: [Int64] = []
        // 100 MiB are written in each minute, and there is room for 400 minutes.
        for minute in 0...60 as ClosedRange<Int64> {
            let free = (400 - minute) * 100 << 20
            if case .fillsUp = forecast.measured(free, snapshotSize: 0, minute * 60_000) {
                warnedAt.append(minute)
            }
        }
        #expect(warnedAt == [41])
    }

    @Test func `a file system without an end never fills up`() {
        var forecast = DiskForecast()
        for minute in 0...60 as ClosedRange<Int64> {
            let free = Int64.max - minute * 4096
            #expect(forecast.measured(free, snapshotSize: 0, minute * 60_000) == nil)
        }
    }

    @Test func `one new snapshot is no trend`() {
        var forecast = DiskForecast()
        for time in 0...60 as ClosedRange<Int64> {
            let free = (time < 30 ? 20 : 15) << 30 as Int64
            #expect(forecast.measured(free, snapshotSize: 5 << 30, time * 60_000) == nil)
        }
    }
}
