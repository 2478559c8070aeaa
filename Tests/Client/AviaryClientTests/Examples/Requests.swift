import AviaryClient

enum RequestExamples {
    static func znodes(_ client: ZooKeeperClient) async throws {
        let job = try await client.create("/jobs/job-", data: "1", mode: .persistentSequential)
        let znode = try await client.getData(job.path)
        try await client.setData(job.path, data: "2", version: znode.stat.version)
        for name in try await client.getChildren("/jobs").names {
            try await client.delete("/jobs/\(name)")
        }
    }

    static func paths(_ client: ZooKeeperClient) async throws {
        try await client.ensureExists("/jobs/waiting")
        try await client.deleteSubtree("/jobs")
    }

    /// An application that imports another type `Path` names ours in this way.
    static func named(_ client: ZooKeeperClient) async throws {
        let path = AviaryClient.Path("/jobs")
        try await client.sync(path)
    }

    static func patient(_ client: ZooKeeperClient) async throws -> ZnodeData {
        while true {
            do {
                return try await client.getData("/config")
            } catch {
                guard error.code == .connectionLoss else { throw error }
                try await client.waitForConnection()
            }
        }
    }

    static func together(_ client: ZooKeeperClient) async throws {
        try await client.multi([
            .check("/config", version: 3),
            .setData("/config/a", data: "1"),
            .create("/config/b", data: "2"),
        ])
        let results = try await client.multiRead([.getData("/config/a"), .getChildren("/config")])
        print(results)
    }

    static func retry(_ client: ZooKeeperClient) async throws {
        do {
            try await client.create("/a", data: "x")
        } catch let error where error.mayHaveBeenPerformed {
            let isThere = try await client.exists("/a") != nil
            print(isThere)
        }
    }

    static func errors(_ client: ZooKeeperClient) async throws {
        do {
            try await client.delete("/jobs/1", version: 7)
        } catch {
            switch error.code {
            case .noNode: print("another client was faster")
            case .badVersion: print("the data has changed")
            default: throw error
            }
        }
    }
}
