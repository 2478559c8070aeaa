import AviaryJute
import AviaryRecords
import Simulation
import Testing
import Tree

@testable import ServerCore

/// A server whose tree has reached the limit of its memory.
struct FullTreeTests {
    private let server: StandaloneServer
    private let client: RawClient
    private let data = [UInt8](repeating: 7, count: 10_000)

    init() throws {
        server = try StandaloneServer { $0.memory = MemoryBudget(limit: 8 << 20) }
        client = try server.client()
        try client.create("/old", data)
        for path in ["/app", "/app/queue"] as [Path] { try client.create(path) }
        for size in [10_000, 100, 0] {
            for _ in 0..<120 {
                try client.create("/app/queue/", Array(data.prefix(size)), flags: 2)
            }
        }
    }

    private func multi(creating size: Int) throws {
        let create = CreateRequest(
            path: "/new", data: Array(repeating: 1, count: size), acl: ACL.open, flags: 0)
        _ = try client.several(
            .multi,
            [
                (.create, { create.write(to: &$0) }),
                (.delete, { DeleteRequest(path: "/old", version: -1).write(to: &$0) }),
            ])
    }

    @Test func `growth is refused until znodes are deleted`() throws {
        #expect(try client.create("/new", data).error == .noRoom)
        #expect(try client.setData("/app", data).error == .noRoom)
        #expect(try client.delete("/old").error == .ok)
        #expect(try client.create("/new", Array(data.prefix(9000))).error == .ok)
    }

    @Test func `other errors come first, and what does not grow goes on`() throws {
        #expect(try client.create("/old", data).error == .nodeExists)
        #expect(try client.setData("/app", data, version: 9).error == .badVersion)
        #expect(try server.client().setData("/old", data).error == .ok)
    }

    @Test func `the sum of a multi counts`() throws {
        try multi(creating: 11_000)
        #expect(try client.has("/old") && !client.has("/new"))
        try multi(creating: 10_000)
        #expect(try client.has("/new") && !client.has("/old"))
        #expect(server.replica.preparation.pending.growth == 0)
    }

    @Test func `the deletes of a multi do not free their records`() throws {
        try client.delete("/old")
        let paths = (0..<50).map { Path(Array("/\($0)".utf8)) }
        for path in paths { #expect(try client.create(path).error == .ok) }
        let create = CreateRequest(
            path: "/new", data: Array(data.prefix(7000)), acl: ACL.open, flags: 0)
        var operations: [(OpCode, (inout JuteWriter) -> Void)] = [
            (.create, { create.write(to: &$0) })
        ]
        for path in paths {
            operations.append((.delete, { DeleteRequest(path: path, version: -1).write(to: &$0) }))
        }
        _ = try client.several(.multi, operations)
        #expect(try !client.has("/new"))
    }

    @Test func `a higher limit ends the refusals`() throws {
        var settings = server.replica.settings
        settings.memory = MemoryBudget(limit: 16 << 20)
        server.replica.reload(settings, server.replica.now)
        server.replica.measuredMemory(free: nil, server.replica.now)
        #expect(try client.create("/new", data).error == .ok)
    }

    @Test func `locks have a reserve with an end`() throws {
        #expect(try client.create("/large", data, flags: 1).error == .noRoom)
        #expect(try client.create("/lock", flags: 4, type: .createContainer).error == .ok)
        let errors = try (0..<300).map { _ in try client.create("/lock/", flags: 3).error }
        #expect(errors[150] == .ok && errors.last == .noRoom)
        #expect(try client.create("/zookeeper/quota/app").error == .ok)
        let room = server.replica.preparation.room
        var next = TreeRoom()
        next.update([ServerID(1): MemoryReport(limit: 8 << 20)], server.replica.tree)
        #expect(next.sizeMaxWithReserve == room.sizeMaxWithReserve)
    }

    @Test func `the warning names the subtree`() throws {
        let text = try server.word("mntr")
        #expect(text.contains("error: /app/queue grows, and the tree is full"))
        #expect(text.contains("zk_tree_nearly_full\t1\n"))
        #expect(throws: SnapshotRefusal.self) { try server.download() }
    }

    @Test(arguments: [nil, "orders"] as [ByteString?])
    func `a learner tells its limit`(ensemble: ByteString?) throws {
        var info = LearnerInfo(server: ServerID(2), configVersion: 0, ensemble: ensemble)
        info.memoryLimit = 128 << 20
        let bytes = JuteWriter.bytes(capacity: 64) { info.write(to: &$0) }
        var reader = JuteReader(bytes.rawSpan)
        let read = try LearnerInfo(from: &reader)
        #expect(read == info)
    }
}
