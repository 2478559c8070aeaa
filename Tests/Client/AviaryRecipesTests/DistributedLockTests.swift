import AviaryClient
import AviaryJute
import AviaryRecipes
import AviaryRecords
import Testing

@Suite struct DistributedLockTests {
    @Test func `clients get a lock in turn, each with a greater token`() async throws {
        let (one, other) = (try await TestServer.client(), try await TestServer.client())
        let first = try await DistributedLock(one, "/lock/turn").acquire()
        #expect(first.isHeld)
        #expect(first.trustedUntil > .now)
        async let second = DistributedLock(other, "/lock/turn", names: .kazoo).acquire()
        let lock = DistributedLock(other, "/lock/turn", identity: "third")
        try await eventually("two contenders") { try await lock.contenders().count == 2 }
        #expect(try await lock.contenders().map(\.isHolder) == [true, false])
        #expect(await first.release())
        #expect(!first.isHeld)
        let next = try await second
        #expect(next.token > first.token)
        #expect(await next.release())
        #expect(try await lock.contenders().isEmpty)
        await one.close()
        await other.close()
    }

    @Test func `readers share a lock, and a writer waits for all of them`() async throws {
        let client = try await TestServer.client()
        let lock = DistributedLock(client, "/lock/shared", names: .curatorReadWrite)
        let readers = [try await lock.acquire(.shared), try await lock.acquire(.shared)]
        await #expect(throws: RecipeError(.timedOut, "/lock/shared")) {
            try await lock.acquire(within: .zero)
        }
        for reader in readers { await reader.release() }
        let writer = try await lock.acquire(within: .seconds(10))
        await #expect(throws: RecipeError(.timedOut, "/lock/shared")) {
            try await lock.acquire(.shared, within: .milliseconds(50))
        }
        await writer.release()
        await client.close()
    }

    @Test func `a cancelled wait leaves no znode behind`() async throws {
        let client = try await TestServer.client()
        let lock = DistributedLock(client, "/lock/cancelled")
        let holder = try await lock.acquire()
        let waiting = Task { () async throws(RecipeError) in try await lock.acquire() }
        try await eventually("a second contender") { try await lock.contenders().count == 2 }
        waiting.cancel()
        let result = await waiting.result
        #expect(throws: RecipeError(.cancelled, "/lock/cancelled")) { try result.get() }
        try await eventually("the waiting znode is gone") {
            try await lock.contenders().count == 1
        }
        await holder.release()
        await client.close()
    }

    @Test func `the loss of a lock cancels the work under it`() async throws {
        let client = try await TestServer.client()
        let lock = DistributedLock(client, "/lock/lost")
        await #expect(throws: RecipeError.self) {
            try await lock.withLock { lease in
                try await client.delete(lease.path)
                try await ContinuousClock().sleep(for: .seconds(60))
            }
        }
        #expect(try await lock.withLock { $0.isHeld })
        let lease = try await lock.acquire()
        await client.close()
        #expect(await lease.waitForLoss()?.code == .sessionEnded(.closed))
    }

    @Test func `the first candidate leads, and the next one follows it`() async throws {
        let client = try await TestServer.client()
        let election = LeaderElection(client, "/election", identity: "a")
        let leader = try await election.lead()
        let rival = LeaderElection(client, "/election", identity: "b")
        async let next = rival.withLeadership { $0.token }
        try await eventually("two candidates") { try await rival.candidates().count == 2 }
        #expect(try await rival.candidates().map(\.identity) == ["a", "b"])
        await leader.release()
        #expect(try await next > leader.token)
        await client.close()
    }
}
