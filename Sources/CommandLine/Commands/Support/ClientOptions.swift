import ArgumentParser
import AviaryClient
import AviaryRecords
import Ensembles
import InteractiveShell
import Messages
import Specs

/// The ensemble that a verb is a client of, and the user that it is there.
struct ClientOptions: ParsableArguments {
    @Option(
        name: [
            .customLong("server"), .customLong("server", withSingleDash: true), .customShort("s"),
        ],
        help: "HOST:PORT,...[/CHROOT] of an ensemble, instead of one of this machine.")
    var server: String?

    @Option(
        name: [
            .customLong("client-configuration"),
            .customLong("client-configuration", withSingleDash: true),
        ],
        help: ArgumentHelp(
            "File with settings for TLS and a login, as for 'aviary cli'.", valueName: "file"),
        completion: .file())
    var clientConfiguration: String?

    @Option(
        name: .long, help: "File with user:password, for znodes with an ACL.",
        completion: .file())
    var credential: String?

    @OptionGroup var ensemble: EnsembleOptions

    /// Returns the addresses of the running servers.
    ///
    /// If this machine has no ensemble, these are the usual ones, as with `aviary cli`.
    func addresses() throws -> ConnectString {
        if let server {
            guard ensemble.name == nil else {
                throw LauncherError(.misused, "name the servers or an ensemble, not both")
            }
            do { return try ConnectString(server) } catch {
                throw LauncherError(.misused, error.message)
            }
        }
        let home = ensemble.place.home
        if ensemble.name == nil, home.names.isEmpty {
            return ConnectString(servers: [ServerAddress(host: "localhost", port: 2181)])
        }
        let folder = try home.find(ensemble.name)
        CommandHints.concern(folder.name, in: home)
        let running = try folder.runningAddresses()
        guard !running.isEmpty else {
            throw LauncherError(
                .unreachable,
                "\(folder.name) is stopped. Start it: 'aviary up --ensemble \(folder.name)'")
        }
        let places = try settings().tls == nil ? running : folder.secured(running)
        return try ConnectString(places.joined(separator: ","))
    }

    /// Returns the settings for TLS and the login.
    private func settings(warn: (String) -> Void = { _ in }) throws -> ZooKeeperClient.Options {
        do throws(ZooKeeperError) {
            return try Shell.clientOptions(file: clientConfiguration, warn: warn)
        } catch {
            throw LauncherError(.misused, error.message)
        }
    }

    /// Returns the user of the credential, in the form of the scheme `digest`.
    func authentication() throws -> [UInt8]? {
        try credential.map { Array(try ChangeOptions.authentication(in: $0).utf8) }
    }

    /// Opens a session, and waits until a server serves it, or until the verb should stop.
    ///
    /// This replaces what `stop` calls. With `needsChroot`, the znode that the addresses name must exist.
    func connect(
        _ addresses: ConnectString, timeout: Int32 = 30_000, _ stop: StopSign? = nil,
        needsChroot: Bool = true, onEvent: (@Sendable (ClientEvent) -> Void)? = nil
    ) async throws -> ZooKeeperClient {
        let user = try authentication()
        var settings = try settings(warn: Program.note)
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
            throw ClientOptions.complaint(error, addresses)
        }
        guard needsChroot else { return client }
        let check = Task { await ClientOptions.missingChroot(of: addresses, client) }
        stop?.call { check.cancel() }
        if let complaint = await check.value {
            await client.close()
            throw complaint
        }
        return client
    }

    /// Returns a complaint if the znode that the addresses name does not exist.
    ///
    /// All requests would fail, and their errors name other znodes.
    static func missingChroot(
        of addresses: ConnectString, _ client: ZooKeeperClient
    ) async -> LauncherError? {
        guard addresses.chroot != .none else { return nil }
        do throws(ZooKeeperError) {
            // A server that lags behind may not know the znode yet.
            try await client.sync(.root)
            guard try await client.exists(.root) == nil else { return nil }
        } catch {
            if error.code == .cancelled { return LeasedCommand.interruption }
            // The check only improves a message. The verb deals with errors of its own requests.
            return nil
        }
        return LauncherError(addresses.missingChrootText)
    }

    /// Returns what a failed request means for the user.
    static func complaint(_ error: ZooKeeperError, _ addresses: ConnectString) -> LauncherError {
        let path = error.path.map { " \($0)" } ?? ""
        switch error.code {
        case .cancelled: return LeasedCommand.interruption
        case .connectionLoss:
            let cause = error.cause.map { " (\($0))" } ?? ""
            return LauncherError(
                .unreachable,
                "no server answers at \(addresses)\(cause), or the ensemble has no majority. "
                    + "'aviary status' shows the ensembles of this machine, and -server HOST:PORT "
                    + "names others")
        case .noAuth:
            return LauncherError(
                "the ACL of\(path) does not allow this. Name a user who may: --credential FILE")
        case .authFailed:
            return LauncherError("the servers refuse the user of --credential, or the login")
        case .noNode: return LauncherError("there is no znode\(path)")
        case .quotaExceeded: return LauncherError("the quota of\(path) is exceeded")
        default: return LauncherError(error.description)
        }
    }

    /// Returns the path that a user typed.
    static func path(_ word: String) throws -> Path {
        let path = Path(word)
        guard path.isValid else {
            // A shell that completes words puts a '/' at the end of folders.
            let shorter = String(word.reversed().drop { $0 == "/" }.reversed())
            let sample = Path(shorter).isValid ? shorter : "/app/config"
            throw ValidationError(
                "\(word.isEmpty ? "''" : word) is not the path of a znode; it looks like \(sample)")
        }
        return path
    }
}
