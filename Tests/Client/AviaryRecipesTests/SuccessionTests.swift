import AviaryClient
import AviaryRecipeMachines
import AviaryRecords
import Testing

@testable import AviaryRecipes

// The cleanup of a failed call must not remove the znode of the next call.

private func enter(
    _ client: ZooKeeperClient, _ path: Path, of count: Int, within limit: Duration?,
    in calls: Succession
) async throws(RecipeError) {
    let steps = EnterProcedure(folder: path, id: "m", countMin: count, data: [], acl: ACL.open)
    try await client.perform(steps, at: path, within: limit, in: calls)
}

@Test func `a call sends nothing while a failed one cleans up`() async throws {
    let (client, calls, end) = (try await TestServer.client(), Succession(), Once<Void>())
    let path: Path = "/succession/waiting"
    calls.noteFailure(end: end)
    await #expect(throws: RecipeError(.unreachable, path)) {
        try await enter(client, path, of: 1, within: .zero, in: calls)
    }
    let cancelled = Task { try await enter(client, path, of: 1, within: nil, in: calls) }
    cancelled.cancel()
    await #expect(throws: RecipeError(.cancelled, path)) { try await cancelled.value }
    #expect(try await client.exists(path) == nil)

    let next = Task { try await enter(client, path, of: 1, within: .seconds(Int64.max), in: calls) }
    end.set(())
    try await next.value
    #expect(try await client.exists(path.appending("m")) != nil)
    await client.close()
}

@Test func `the wait for a failed call ends when its znode is gone`() async throws {
    let (client, calls) = (try await TestServer.client(), Succession())
    let path: Path = "/succession/failing"
    await #expect(throws: RecipeError.self) {
        try await enter(client, path, of: 2, within: .zero, in: calls)
    }
    _ = try await calls.wait(at: path, within: nil)
    #expect(try await client.exists(path.appending("m")) == nil)
    await client.close()
}
