import AviaryClient

// The examples of the documentation. They use only what an application sees, so they import nothing
// else. `ExampleTests` checks that each example in the documentation stands here.

enum SessionExamples {
    static func first() async throws {
        let client = try await ZooKeeperClient.connect(to: "localhost:2181,localhost:2182")
        try await client.create("/greeting", data: "hello")
        print(try await client.getData("/greeting").text)
        await client.close()
    }

    static func worker(_ id: Int) async throws {
        try await ZooKeeperClient.withSession(at: "localhost:2181/workers") { client in
            try await client.create("/\(id)", data: "ready", mode: .ephemeral)
            try await work()
        }
    }

    static func connect() async throws {
        let client = try await ZooKeeperClient.connect(to: "localhost:2181")
        await client.close()
    }

    static func states(_ client: ZooKeeperClient) async {
        for await event in client.events {
            switch event {
            case .state(.connecting): print("the connection is lost")
            case .state(.connected): print("connected to", client.status.server as Any)
            case .state(.expired): print("the session has ended")
            default: break
            }
        }
    }

    static func readOnly() async throws {
        var options = ZooKeeperClient.Options()
        options.sessionTimeout = .seconds(10)
        options.allowsReadOnly = true
        let client = try await ZooKeeperClient.connect(to: "localhost:2181", options: options)
        await client.close()
    }

    private static func work() async throws {}
}
