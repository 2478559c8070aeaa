import AviaryClient

enum WatchExamples {
    static func follow(_ client: ZooKeeperClient) async throws {
        let events = try await client.watch("/config")
        print(try await client.getData("/config").text)
        for try await event in events where event.kind != .childrenChanged {
            print(try await client.getData("/config").text)
        }
    }

    static func changes(_ client: ZooKeeperClient) async throws {
        for try await event in try await client.watch("/config", .recursive) {
            print(event.kind, event.path)
        }
    }

    static func once(_ client: ZooKeeperClient) async throws {
        let znode = try await client.getData(
            "/config",
            watch: .watcher { event in
                print("no longer current:", event.path)
            })
        print(znode.text)
    }
}
