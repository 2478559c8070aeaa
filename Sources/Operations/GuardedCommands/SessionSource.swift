package import AviaryClient
import AviaryRecords
package import Messages

/// The ensemble that a subcommand is a client of, and the user that it is there.
package protocol SessionSource {
    /// Returns the addresses of the servers that run now.
    func addresses() throws -> ConnectString

    /// Returns the settings for TLS and the login.
    func settings() throws -> ZooKeeperClient.Options

    /// Returns the user, in the form of the scheme `digest`.
    func authentication() throws -> [UInt8]?
}

extension SessionSource {
    /// The environment variables by which a command finds the servers.
    package var variables: [String] {
        get throws { ConnectVariables.all(try addresses().description) }
    }

    /// Opens a session, and waits until a server serves it, or until the subcommand should stop.
    ///
    /// This replaces what `stop` calls. With `needsChroot`, the znode that the addresses name must exist.
    package func connect(
        _ addresses: ConnectString, timeout: Int32 = 30_000, _ stop: StopSign? = nil,
        needsChroot: Bool = true, onEvent: (@Sendable (ClientEvent) -> Void)? = nil
    ) async throws -> ZooKeeperClient {
        let user = try authentication()
        var settings = try settings()
        settings.sessionTimeout = .milliseconds(timeout)
        let client: ZooKeeperClient
        do throws(ZooKeeperError) {
            client = try ZooKeeperClient(addresses, options: settings, onEvent: onEvent)
        } catch {
            throw LauncherError(.misused, error.message)
        }
        let attempt = Task { () -> ZooKeeperError? in
            do throws(ZooKeeperError) {
                try await client.waitUntilConnected(patience: .seconds(5))
                if let user { try await client.addAuth(scheme: "digest", auth: user) }
                return nil
            } catch {
                return error
            }
        }
        stop?.call { attempt.cancel() }
        if let error = await attempt.value {
            await client.close()
            throw LauncherError(error, at: addresses)
        }
        guard needsChroot else { return client }
        let check = Task { await LauncherError.missingChroot(of: addresses, client) }
        stop?.call { check.cancel() }
        if let missing = await check.value {
            await client.close()
            throw missing
        }
        return client
    }
}

extension LauncherError {
    static let notStarted = LauncherError(
        .interrupted, "interrupted, and the command was not started")

    /// Returns an error if the znode that the addresses name does not exist.
    ///
    /// All requests would fail, and their errors name other znodes.
    package static func missingChroot(
        of addresses: ConnectString, _ client: ZooKeeperClient
    ) async -> LauncherError? {
        guard addresses.chroot != .none else { return nil }
        do throws(ZooKeeperError) {
            // A server that lags behind may not know the znode yet.
            try await client.sync(.root)
            guard try await client.exists(.root) == nil else { return nil }
        } catch {
            if error.code == .cancelled { return .notStarted }
            // The check only improves a message. The subcommand deals with errors of its own requests.
            return nil
        }
        return LauncherError(addresses.missingChrootText)
    }

    /// Says what a failed request means for the user.
    package init(_ error: ZooKeeperError, at addresses: ConnectString) {
        let path = error.path.map { " \($0)" } ?? ""
        switch error.code {
        case .cancelled: self = .notStarted
        case .connectionLoss:
            let cause = error.cause.map { " (\($0))" } ?? ""
            let message: Message = """
                no server answers at \(addresses)\(cause), or the ensemble has no majority. \
                '\(run: .status)' shows the ensembles of this machine, and -server HOST:PORT \
                names others
                """
            self.init(.unreachable, message)
        case .noAuth:
            self.init(
                "the ACL of\(path) does not allow this. Name a user who may: --credential FILE")
        case .authFailed:
            self.init(
                error.cause.map { "the Kerberos login failed: \($0)" }
                    ?? "the servers refuse the user of --credential, or the login")
        case .noNode: self.init("there is no znode\(path)")
        case .quotaExceeded:
            self.init(
                "the quota of\(path) is exceeded, or the tree is at its memory limit. Delete znodes, or raise that limit"
            )
        default: self.init(error.description)
        }
    }
}
