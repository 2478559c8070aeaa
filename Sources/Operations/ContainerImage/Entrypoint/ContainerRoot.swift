import AviaryClient
import AviaryJute
import AviaryRecords
import ServerDriver
import ServerProbes
import Storage

/// Closes the root of a new tree to all but the users of ZOO_SERVER_USERS, as Bitnami's image does.
enum ContainerRoot {
    /// Sets the ACLs as soon as the server serves, if it starts without data.
    static func protect(_ plan: ContainerPlan) {
        guard !plan.rootUsers.isEmpty, let data = plan.storage.first,
            ((try? POSIXFileSystem().list(data + "/version-2")) ?? []).isEmpty
        else { return }
        let acl = plan.rootUsers.map {
            ACL(permissions: .all, identity: Identity(scheme: "sasl", id: ByteString($0)))
        }
        let address = ServerAddress(host: plan.client.host, port: plan.client.port)
        let log = ServerLog(name: "entrypoint", plan.logOptions)
        Task {
            // Each attempt waits for its connection.
            let security = plan.access.inside()
            for attempt in 1... {
                do {
                    let client = try security.client(ConnectString(servers: [address]))
                    if await set(acl, with: client, log) { return }
                } catch { return log.write(.error, "/ stays open to all users: \(error)") }
                guard attempt == 6, plan.access.usesTLS else { continue }
                log.write(.warning, "/ is still open to all users" + ContainerAccess.advice)
            }
        }
    }

    /// Returns false if it must be tried again.
    private static func set(_ acl: [ACL], with client: ZooKeeperClient, _ log: ServerLog) async
        -> Bool
    {
        var isDone = true
        for path in ["/", "/zookeeper", "/zookeeper/quota"] as [Path] {
            do throws(ZooKeeperError) {
                // With the version, an ACL stays that another server or a user has set.
                try await client.waitUntilConnected(patience: .seconds(5))
                _ = try await client.setACL(path, acl: acl, version: 0)
                log.inform("only the users of ZOO_SERVER_USERS have rights on \(path) now")
            } catch {
                if [.badVersion, .noAuth].contains(error.code) { continue }
                isDone = ![.connectionLoss, .sessionExpired, .operationTimeout].contains(error.code)
                if isDone { log.write(.error, "\(path) stays open to all users: \(error.message)") }
                break
            }
        }
        await client.close()
        return isDone
    }
}
