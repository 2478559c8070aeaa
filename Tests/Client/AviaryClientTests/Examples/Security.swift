import AviaryClient

enum SecurityExamples {
    static func secure() async throws {
        var options = ZooKeeperClient.Options()
        options.tls = .init(trusting: .file("ca.pem"), certificate: .file("client.pem"))
        options.login = .init(user: "bob", password: "secret")
        let client = try await ZooKeeperClient.connect(to: "zk1.example:2281", options: options)
        await client.close()
    }

    static func access(_ client: ZooKeeperClient) async throws {
        try await client.addAuth(scheme: "digest", "bob:secret")
        try await client.create("/mine", data: "x", acl: ACL.creator)
    }
}
