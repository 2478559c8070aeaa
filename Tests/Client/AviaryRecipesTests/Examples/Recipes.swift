import AviaryClient
import AviaryRecipes

// The examples of the documentation. They use only what an application sees, so they import nothing
// else.

enum RecipeExamples {
    static func lock(_ client: ZooKeeperClient) async throws {
        let lock = DistributedLock(client, "/locks/report")
        try await lock.withLock(within: .seconds(30)) { lease in
            try await writeReport(token: lease.token)
        }
    }

    static func election(_ client: ZooKeeperClient) async throws {
        let election = LeaderElection(client, "/leader", identity: "host-1")
        try await election.withLeadership { lease in
            try await serve(token: lease.token)
        }
    }

    static func value(_ client: ZooKeeperClient) async throws {
        let limit = ConfigurationValue(client, "/config/limit")
        for try await value in limit.changes {
            print("the limit is", value?.text ?? "not set")
        }
    }

    static func group(_ client: ZooKeeperClient) async throws {
        let group = GroupMembership(client, "/workers")
        let presence = try await group.join(as: "host-1")
        for try await members in group.members where members.count >= 3 { break }
        await presence.leave()
    }

    private static func writeReport(token: Zxid) async throws {}
    private static func serve(token: Zxid) async throws {}
}
