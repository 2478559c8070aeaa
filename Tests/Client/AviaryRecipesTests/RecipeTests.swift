import AviaryClient
import AviaryJute
import AviaryRecipeMachines
import AviaryRecipes
import AviaryRecords
import Foundation
import Testing

@Suite struct RecipeTests {
    @Test func `a counter counts each addition of all clients once`() async throws {
        let clients = [try await TestServer.client(), try await TestServer.client()]
        let sums = try await withThrowingTaskGroup(of: Int64.self) { group in
            for client in clients {
                let counter = SharedCounter(client, "/counter/many")
                for _ in 0..<10 { group.addTask { try await counter.add(1) } }
            }
            return try await group.reduce(into: Set<Int64>()) { $0.insert($1) }
        }
        #expect(sums == Set(1...20))
        #expect(try await SharedCounter(clients[0], "/counter/many").value() == 20)
        #expect(try await clients[0].getData("/counter/many").data == [0, 0, 0, 0, 0, 0, 0, 20])
        try await eventually("no receipt is left") {
            try await clients[0].getChildren("/counter/many.receipts").children.isEmpty
        }
        for client in clients { await client.close() }
    }

    @Test func `a counter has the formats of other libraries`() async throws {
        let client = try await TestServer.client()
        let short = SharedCounter(client, "/counter/short", format: .curatorSharedCount)
        #expect(try await short.add(-2) == -2)
        #expect(try await client.getData("/counter/short").data == [255, 255, 255, 254])
        let text = SharedCounter(client, "/counter/text", format: .kazoo)
        #expect(try await text.add(40) == 40)
        #expect(try await text.add(2) == 42)
        #expect(try await client.getData("/counter/text").data == Array("42".utf8))
        await #expect(throws: RecipeError(.refused(.marshallingError), "/counter/text")) {
            try await SharedCounter(client, "/counter/text").add(1)
        }
        await client.close()
    }

    @Test func `two clients never take the same number`() async throws {
        let clients = [try await TestServer.client(), try await TestServer.client()]
        var taken: Set<Int64> = []
        for client in clients {
            let ids = SequenceIDs(client, "/ids", blockSize: 3)
            for _ in 0..<7 { taken.insert(try await ids.take()) }
        }
        #expect(taken.count == 14)
        for client in clients { await client.close() }
    }

    @Test func `the numbers of one client grow`() async throws {
        let client = try await TestServer.client()
        let ids = SequenceIDs(client, "/growing", blockSize: 1)
        for _ in 0..<20 {
            let taken = try await withThrowingTaskGroup(of: Int64.self) { group in
                for _ in 0..<5 { group.addTask { try await ids.take() } }
                return try await group.reduce(into: Set<Int64>()) { $0.insert($1) }
            }
            #expect(taken.count == 5)
            #expect(try await ids.take() > taken.max() ?? 0)
        }
        await client.close()
    }

    @Test(arguments: [DistributedQueue.Names.curator, .kazoo])
    func `a queue gives each item once and in order`(names: DistributedQueue.Names) async throws {
        let client = try await TestServer.client()
        let queue = DistributedQueue(client, Path("/queue-\(names)"), names: names)
        await #expect(throws: RecipeError.self) { try await queue.take(within: .zero) }
        async let first = queue.take()
        for item in 1...3 as ClosedRange<UInt8> { try await queue.put([item]) }
        #expect(try await first == [1])
        #expect(try await queue.take() == [2])
        #expect(try await queue.take() == [3])
        await client.close()
    }

    @Test func `a barrier holds up clients until it opens`() async throws {
        let client = try await TestServer.client()
        let barrier = DistributedBarrier(client, "/barrier/single")
        try await barrier.close()
        await #expect(throws: RecipeError(.timedOut, "/barrier/single")) {
            try await barrier.wait(within: .milliseconds(20))
        }
        async let wait: Void = barrier.wait()
        #expect(try await barrier.open())
        try await wait
        #expect(try await !barrier.open())
        await client.close()
    }

    @Test func `members of a double barrier begin and end together`() async throws {
        let client = try await TestServer.client()
        let members = (0..<3).map { _ in DoubleBarrier(client, "/barrier/double", memberCount: 3) }
        await #expect(throws: RecipeError(.timedOut, "/barrier/double")) {
            try await members[0].enter(within: .milliseconds(20))
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for member in members {
                group.addTask {
                    try await member.enter(within: .seconds(30))
                    try await member.leave(within: .seconds(30))
                }
            }
            try await group.waitForAll()
        }
        #expect(try await client.getChildren("/barrier/double").children.isEmpty)
        await client.close()
    }

    @Test func `a group shows its members as they come and go`() async throws {
        let (one, other) = (try await TestServer.client(), try await TestServer.client())
        let group = GroupMembership(one, "/group")
        let presence = try await group.join(as: "a", data: [1])
        var seen = group.members.makeAsyncIterator()
        #expect(try await seen.next()?.map(\.name) == ["a"])
        _ = try await GroupMembership(other, "/group").join(as: "b")
        while try await seen.next()?.map(\.name) != ["a", "b"] {}
        await other.close()
        while try await seen.next()?.map(\.name) != ["a"] {}
        presence.update([2])
        while try await seen.next()?.first?.data != [2] {}
        try await one.delete(presence.path)
        while try await seen.next()?.map(\.name) != ["a"] {}
        await presence.leave()
        await one.close()
    }

    @Test func `a value is seen after each change, and replaced only by one client`() async throws {
        let client = try await TestServer.client()
        let value = ConfigurationValue(client, "/value")
        var changes = value.changes.makeAsyncIterator()
        #expect(try await changes.next() == .some(nil))
        #expect(try await value.replace(nil, with: [1]))
        let first = try await changes.next() ?? nil
        #expect(first?.data == [1])
        #expect(try await value.replace(first, with: [2]))
        #expect(try await !value.replace(first, with: [3]))
        #expect((try await changes.next() ?? nil)?.data == [2])
        await client.close()
        await #expect(throws: RecipeError(.sessionEnded(.closed), "/value")) {
            while try await changes.next() != nil {}
        }
    }

    @Test func `a tree cache follows all znodes below its top`() async throws {
        let client = try await TestServer.client()
        try await client.create("/tree", data: nil)
        let cache = TreeCache(client, "/tree")
        try await cache.waitUntilComplete()
        #expect(cache.current.keys.sorted() == ["/tree"])
        _ = try await client.multi([
            .create("/tree/a", data: [1]), .create("/tree/a/b", data: [2]),
        ])
        try await eventually("both znodes") { cache["/tree/a/b"]?.data == [2] }
        try await client.setData("/tree/a/b", data: [3])
        try await eventually("the new data") { cache["/tree/a/b"]?.data == [3] }
        _ = try await client.multi([.delete("/tree/a/b"), .delete("/tree/a"), .delete("/tree")])
        try await eventually("nothing is left") { cache.current.isEmpty }
        #expect(cache.ending == nil)
        await client.close()
        try await eventually("the reason") { cache.ending != nil }
        await #expect(throws: RecipeError.self) { try await cache.waitUntilComplete() }
    }
}

@Suite struct ServiceRegistryTests {
    @Test func `services find each other's instances`() async throws {
        let client = try await TestServer.client()
        let registry = ServiceRegistry(client, "/services") {
            Array(try JSONEncoder().encode($0))
        } decode: {
            try JSONDecoder().decode(ServiceInstance.self, from: Data($0))
        }
        var instances = registry.instances(of: "shop").makeAsyncIterator()
        #expect(try await instances.next() == [])
        let own = ServiceInstance(name: "shop", id: "1", address: "10.0.0.1", port: 80)
        let presence = try await registry.register(own)
        while try await instances.next() != [own] {}
        // An instance as Curator writes it.
        let foreign = """
            {"name":"shop","id":"2","address":"b","port":81,"sslPort":null,"payload":{"a":1},
            "registrationTimeUTC":1610116500446,"serviceType":"DYNAMIC","uriSpec":null}
            """
        try await client.create("/services/shop/2", data: Array(foreign.utf8), mode: .ephemeral)
        #expect(try await instances.next()?.map(\.port) == [80, 81])
        await presence.leave()
        #expect(try await instances.next()?.map(\.id) == ["2"])
        await client.close()
    }
}
