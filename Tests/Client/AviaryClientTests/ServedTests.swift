import AviaryRecords
import Synchronization
import Testing

@testable import AviaryClient

/// Tests of the public interface with sockets and a real server.
@Suite(.enabled(if: TestServer.plain != nil), .serialized) struct ServedTests {
    /// Returns a client with a chroot that is empty.
    private func client() async throws -> ZooKeeperClient {
        let root = try await TestServer.emptyRoot("/served")
        return try await ZooKeeperClient.connect(to: "\(TestServer.plain ?? "")\(root)")
    }

    @Test func `a multi performs all operations or names the failed one`() async throws {
        let client = try await client()
        let results = try await client.multi([
            .create("/m", data: [1]), .create("/m/x", data: nil, mode: .ephemeral),
            .setData("/m", data: [2], version: 0), .check("/m", version: 1), .delete("/m/x"),
        ])
        #expect(results.count == 5)
        #expect(results.last == .deleted)
        guard case .created(let path, _) = results.first else {
            Issue.record("\(results)")
            return
        }
        #expect(path == "/m")
        do throws(ZooKeeperError) {
            _ = try await client.multi([.setData("/m", data: [3]), .delete("/m", version: 9)])
            Issue.record("a multi with a wrong version succeeded")
        } catch {
            #expect(error.code == .badVersion)
            #expect(error.operation == 1)
            #expect(error.path == "/m")
        }
        #expect(try await client.getData("/m").data == [2])
        #expect(try await client.multi([]).isEmpty)
        await client.close()
    }

    @Test func `several reads in one request have their own results`() async throws {
        let client = try await client()
        try await client.create("/m", data: "one")
        let results = try await client.multiRead([
            .getData("/m"), .getChildren("/"), .getData("/missing"),
        ])
        #expect(results.count == 3)
        guard case .data(let znode) = results[0] else { return #expect(Bool(false)) }
        #expect(znode.text == "one")
        #expect(results[1] == .children(["m"]))
        #expect(
            results[2] == .failure(ZooKeeperError(.noNode, path: "/missing", operation: 2)))
        await client.close()
    }

    @Test func `paths are relative to the chroot, in replies and in events`() async throws {
        let client = try await client()
        let seen = Mutex<[WatchEvent]>([])
        #expect(
            try await client.exists(
                "/w",
                watch: .watcher { event in
                    seen.withLock { $0.append(event) }
                }) == nil)
        let created = try await client.create("/w", data: nil, mode: .persistentSequential)
        #expect(created.path == "/w0000000000")
        #expect(try await client.create("/w", data: []).path == "/w")
        // The event comes before the reply to the write that caused it.
        #expect(seen.withLock { $0.map(\.path) } == ["/w"])
        #expect(seen.withLock { $0.first?.kind } == .created)
        #expect(try await client.getData("/w").data == [])
        try await client.delete(created.path)
        #expect(try await client.getChildren("/").children == ["w"])
        await client.close()
    }

    @Test func `a path that is no path does not lead out of the chroot`() async throws {
        let client = try await client()
        let invalid = ZooKeeperError(
            .badArguments, "not the path of a znode, which looks like /app/config", path: "2/x")
        await #expect(throws: invalid) { try await client.getData("2/x") }
        let result = await #expect(throws: ZooKeeperError.self) {
            try await client.multi([.create("/a"), .delete("2")])
        }
        #expect(result?.operation == 1)
        #expect(result?.mayHaveBeenPerformed == false)
        #expect(try await client.create("/", mode: .persistentSequential).path == "/0000000000")
        await client.close()
    }

    @Test func `whole paths and subtrees are created and deleted`() async throws {
        let top = try await client()
        await top.close()
        let client = try await ZooKeeperClient.connect(
            to: "\(TestServer.plain ?? "")/served/new/chroot")
        try await client.ensureExists("/a/b/c")
        try await client.ensureExists("/a/b/c")
        try await client.create("/a/x", data: "1")
        try await client.deleteSubtree("/a")
        try await client.deleteSubtree("/a")
        #expect(try await client.getChildren("/").names == [])
        await client.close()
    }

    @Test func `each of many requests in flight gets its own reply`() async throws {
        let client = try await client()
        try await client.create("/m", data: nil)
        let wrong = await withTaskGroup(of: Bool.self) { group in
            for number in 0..<500 {
                group.addTask {
                    let path = Path("/m/\(number)")
                    guard (try? await client.create(path, data: Array("\(number)".utf8))) != nil,
                        let read = try? await client.getData(path).data,
                        (try? await client.delete(path)) != nil
                    else { return true }
                    return read != Array("\(number)".utf8)
                }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        #expect(wrong == 0)
        #expect(try await client.getChildren("/m").children == [])
        await client.close()
    }

    @Test func `closing a client deletes its ephemerals and fails later requests`() async throws {
        let client = try await client()
        try await client.create("/e", data: nil, mode: .ephemeral)
        let states = client.events
        await client.close()
        var last: ClientEvent?
        for await event in states { last = event }
        #expect(last == .state(.closed))
        let failure = await #expect(throws: ZooKeeperError.self) { try await client.exists("/e") }
        #expect(failure?.code == .closed)
        let other = try ZooKeeperClient(TestServer.plain ?? "")
        try await other.sync("/")
        #expect(try await other.exists("/served/e") == nil)
        await other.close()
    }
}
