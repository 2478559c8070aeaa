import AviaryClient
import AviaryRecipes
import Foundation
import Testing

/// The server at which `Tests/Interop/client/test_recipe_limits.py` runs the other half, with kazoo.
private let server = ProcessInfo.processInfo.environment["AVIARY_TEST_KAZOO"]

@Test(.enabled(if: server != nil))
func `recipes are shared with a client of kazoo`() async throws {
    try await ZooKeeperClient.withSession(at: try #require(server)) { client in
        let queue = DistributedQueue(client, "/queue", names: .kazoo)
        try await queue.put([1])
        _ = try await queue.take()
        try await GroupMembership(client, "/party", names: .kazoo).join(as: "swift")
        let barrier = DoubleBarrier(client, "/barrier", memberCount: 2)
        for round in 0..<30 {
            // Kazoo cannot begin a round while a member still cleans up the last one.
            try await client.create(Path("/round-\(round)"), data: [])
            try await barrier.enter(within: .seconds(30))
            try await barrier.leave(within: .seconds(30))
            try await eventually("kazoo has left") {
                try await client.exists(Path("/left-\(round)")) != nil
            }
        }
    }
}
