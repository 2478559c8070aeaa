import AviaryRecords
import Testing

@testable import AviaryClient

/// Watches and cancellation with a real server, and a network that fails.
@Suite(.enabled(if: TestServer.plain != nil), .serialized) struct ServedWatchTests {
    /// Runs a test with a client behind a relay, and with another client of the same server.
    private func behindRelay(
        _ body: (ZooKeeperClient, Relay, ZooKeeperClient) async throws -> Void
    ) async throws {
        let root = try await TestServer.emptyRoot("/watched")
        let server = try ConnectString(TestServer.plain ?? "").servers[0]
        let relay = try await Relay(to: server)
        defer { relay.end() }
        try await ZooKeeperClient.withSession(at: "\(server)\(root)") { other in
            try await ZooKeeperClient.withSession(at: "\(relay.address)\(root)") { client in
                try await body(client, relay, other)
            }
        }
    }

    @Test func `a recursive watch reports all changes, and survives a lost connection`()
        async throws
    {
        try await behindRelay { client, relay, other in
            var events = try await client.watch("/", .recursive).makeAsyncIterator()
            try await other.create("/a", data: "1")
            try await other.create("/a/b")
            #expect(try await events.next()?.path == "/a")
            let deep = try await events.next()
            #expect(deep?.kind == .created)
            #expect(deep?.path == "/a/b")
            relay.cut()
            #expect(try await events.next()?.kind == .changesMissed)
            // The server sets the watch again before it answers this.
            #expect(try await client.getData("/a").text == "1")
            try await other.setData("/a", data: "2")
            #expect(try await events.next()?.kind == .dataChanged)
        }
    }

    @Test func `a watch ends on the server when its sequence is dropped`() async throws {
        try await behindRelay { client, _, _ in
            do { _ = try await client.watch("/") }
            // The client removes the watch before it sends the next request.
            _ = try await client.exists("/")
            let failure = await #expect(throws: ZooKeeperError.self) {
                try await client.removeWatches("/", .persistent)
            }
            #expect(failure?.code == .noWatcher)
        }
    }

    @Test func `removeWatches ends the sequence of a watch`() async throws {
        try await behindRelay { client, _, _ in
            let events = try await client.watch("/")
            try await client.removeWatches("/")
            for try await event in events { Issue.record("\(event)") }
        }
    }

    @Test func `a cancelled call returns although the server does not answer`() async throws {
        try await behindRelay { client, relay, _ in
            relay.hold()
            let write = Task { try await client.create("/x", data: "1") }
            let wait = Task {
                for try await _ in try await client.watch("/") {}
            }
            write.cancel()
            wait.cancel()
            let failure = await #expect(throws: ZooKeeperError.self) { try await write.value }
            #expect(failure?.code == .cancelled)
            _ = await wait.result
            relay.cut()
        }
    }
}
