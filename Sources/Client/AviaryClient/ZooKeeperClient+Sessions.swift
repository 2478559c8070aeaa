import AviaryJute
import AviaryRecords

// The usual ways to begin and end a session.

extension ZooKeeperClient {
    /// Connects to an ensemble, and returns when a server serves the session.
    ///
    /// `servers` has the form `host:port,host:port/chroot`. The call waits for the ensemble for the
    /// time `patience`, so a program may start before its ensemble, and throws `connectionLoss`
    /// after that.
    ///
    /// ```swift
    /// let client = try await ZooKeeperClient.connect(to: "localhost:2181")
    /// ```
    public static func connect(
        to servers: String, options: Options = Options(), patience: Duration = .seconds(15)
    ) async throws(ZooKeeperError) -> ZooKeeperClient {
        let client = try ZooKeeperClient(servers, options: options)
        do throws(ZooKeeperError) {
            try await client.waitUntilConnected(patience: patience, isPersistent: true)
            return client
        } catch {
            await client.close()
            throw error
        }
    }

    /// Connects to an ensemble, runs `body` with the client, and closes the session.
    ///
    /// The session is closed however `body` ends, so that its ephemeral znodes do not stay.
    ///
    /// ```swift
    /// try await ZooKeeperClient.withSession(at: "localhost:2181/workers") { client in
    ///     try await client.create("/\(id)", data: "ready", mode: .ephemeral)
    ///     try await work()
    /// }
    /// ```
    public static func withSession<Value>(
        at servers: String, options: Options = Options(), patience: Duration = .seconds(15),
        _ body: (ZooKeeperClient) async throws -> Value
    ) async throws -> Value {
        let client = try await connect(to: servers, options: options, patience: patience)
        do {
            let value = try await body(client)
            await client.close()
            return value
        } catch {
            await client.close()
            throw error
        }
    }

    /// Adds a credential to the session, such as `user:password` for the scheme `digest`.
    ///
    /// The client also sends the credential to each server that it connects to later. If a server
    /// rejects a credential, the session ends and this call throws `authFailed`. If no server can
    /// be reached, the call throws `connectionLoss`, but the client keeps the credential for the
    /// next server. A session can have 64 credentials; the next one throws `throttledOp`.
    public func addAuth(scheme: String, _ credential: String) async throws(ZooKeeperError) {
        try await addAuth(scheme: ByteString(scheme), auth: Array(credential.utf8))
    }
}

extension ACL {
    /// Grants all permissions to the identities of the session that creates the znode.
    ///
    /// The session must have proved one, for example with `addAuth` or a login.
    public static let creator = [
        ACL(permissions: .all, identity: Identity(scheme: "auth", id: ""))
    ]
}
