import AviaryClient
import AviaryRecords
package import ServerProbes
import SystemCalls

/// The ZooKeeper shell: it runs one command, or commands that a user types.
package enum Shell {
    /// How long a single command waits for its first connection, without `-waitforconnection`.
    ///
    /// The command fails earlier if all servers were tried before.
    static let firstConnectionPatience: Duration = .seconds(5)
    /// How long the shell waits for a server that may be frozen, before it tries the next one.
    private static let earlyAttempt: Duration = .milliseconds(1500)

    /// Runs the shell with the arguments after `aviary cli`, and returns the exit code.
    ///
    /// The exit code is 0 for success, 1 for a failed command, 64 for wrong usage, 69 if no server
    /// could be reached, and 127 for an unknown command.
    ///
    /// `security` counts where the arguments and the Java options have no TLS or no login.
    /// `areScriptsStrict`: without a terminal, any failed command fails the whole input.
    package static func run(
        arguments: [String], version: String, security: ClientSecurity = .ofEnvironment,
        areScriptsStrict: Bool = false
    ) async -> Int32 {
        guard ProcessArguments.areText else {
            StandardConsole().message(
                "An argument is not text in UTF-8, so nothing was run. To store other bytes, use "
                    + "'aviary tree import'.")
            return 64
        }
        return await run(
            arguments: arguments, version: version, console: StandardConsole(),
            input: StandardInput(), areScriptsStrict: areScriptsStrict,
            findTLS: { servers in
                // A client with TLS knows itself why it reaches no server.
                guard !usesTLS(arguments), (try? security.configuration()) == nil else {
                    return nil
                }
                // All servers usually have the same settings.
                let places = ((try? ConnectString(servers).servers) ?? []).prefix(3).map {
                    ProbeAddress(host: $0.host, port: $0.port)
                }
                return zip(places, Probe.speaksTLS(places)).first { $1 }?.0.text
            },
            dial: { options, console, servers, onEvent throws(CommandFailure) in
                // The command `connect` can lead to servers that must not get the password.
                let isFirst =
                    (try? ConnectString(options.servers ?? "localhost:2181"))?.servers
                    == servers.servers
                return try dial(
                    options, console, servers, isFirst ? security : .ofEnvironment, onEvent)
            })
    }

    /// Whether the arguments or the environment ask for connections with TLS.
    package static func usesTLS(_ arguments: [String]) -> Bool {
        (try? ConnectionSettings(ShellOptions(arguments)))?.tls != nil
    }

    /// Starts a session with a real client.
    private static func dial(
        _ options: ShellOptions, _ console: any Console, _ servers: ConnectString,
        _ security: ClientSecurity, _ onEvent: @escaping ShellState.EventSink
    ) throws(CommandFailure) -> any ShellSession {
        let settings = try ConnectionSettings(options)
        settings.warnings.forEach(console.message)
        var client = ZooKeeperClient.Options()
        client.sessionTimeout = .milliseconds(Int64(options.timeout))
        client.allowsReadOnly = options.isReadOnlyAllowed
        client.tls = settings.tls
        client.earlyAttempt = earlyAttempt
        client.login = settings.login
        var security = security
        // The command `connect` can name another ensemble.
        if security.password != nil, let isOwn = security.isOwn,
            !servers.servers.contains(where: isOwn)
        {
            security.password = nil
        }
        security.complete(&client)
        do throws(ZooKeeperError) {
            return try ZooKeeperClient(servers, options: client, onEvent: onEvent)
        } catch {
            throw CommandFailure(error.message, exitCode: 64)
        }
    }

    /// The ensemble whose addresses the caller must put before the arguments as `-server`.
    package struct Target: Equatable {
        /// Its name; nil stands for the default ensemble of the launcher.
        package var ensemble: String?
        /// Whether the shell needs no server that runs already.
        package var isLocal = false
        /// How long the user wants to wait for a server, in seconds.
        package var patience = 0.0
    }

    /// Returns the ensemble that these arguments need; nil if they name servers, ask for help, or are
    /// invalid.
    package static func target(of arguments: [String]) -> Target? {
        guard !["-h", "-help", "--help"].contains(arguments.first),
            let options = try? ShellOptions(arguments), options.servers == nil
        else { return nil }
        return Target(
            ensemble: options.ensemble, isLocal: options.command.first.map(isLocal) ?? false,
            patience: options.waitsForConnection ? Double(options.timeout) / 1000 : 0)
    }

    /// Runs the shell with any console, input and kind of session.
    static func run(
        arguments: [String], version: String = "", console: any Console, input: any LineInput,
        areScriptsStrict: Bool = false,
        findTLS: @escaping ShellState.TLSFinder = { _ in nil },
        dial: @escaping ShellState.Dialer
    ) async -> Int32 {
        do throws(CommandFailure) {
            if ["-h", "-help", "--help"].contains(arguments.first) {
                console.result("\(ShellOptions.usage)\n\n\(CommandTable.help)")
                return 0
            }
            var options = try ShellOptions(arguments)
            options.showsStates = options.command.isEmpty
            options.isStrict = options.isStrict ?? (areScriptsStrict && !input.isTerminal)
            let shell = ShellState(
                options: options, version: version, console: input.console(over: console),
                findTLS: findTLS, dial: dial)
            let code =
                options.command.isEmpty
                ? try await Conversation(shell: shell, input: input).run()
                : try await runOnce(options.command, in: shell)
            await shell.close()
            return code
        } catch {
            if !error.message.isEmpty { console.message(error.message) }
            return error.exitCode
        }
    }

    /// Whether a command needs no server that runs already.
    static func isLocal(_ command: String) -> Bool {
        CommandTable.command(command)?.isLocal ?? true
    }

    /// Runs one command, and starts a session only if the command needs one.
    private static func runOnce(
        _ words: [String], in shell: ShellState
    ) async throws(CommandFailure) -> Int32 {
        let isLocal = words.first.map(Shell.isLocal) ?? true
        shell.remember(words.joined(separator: " "))
        if !isLocal { try await beginSession(of: shell) }
        do throws(CommandFailure) {
            try await CommandTable.run(words, in: shell)
            return 0
        } catch {
            if !error.message.isEmpty { shell.console.message(error.message) }
            await shell.close()
            return error.exitCode
        }
    }

    /// Starts a session and waits for its first connection.
    ///
    /// The wait ends when all servers were tried, or 5 s after the early attempts; with
    /// `-waitforconnection` only after the session timeout.
    static func beginSession(of shell: ShellState) async throws(CommandFailure) {
        try await shell.connect()
        let options = shell.options
        let timeout = Duration.milliseconds(Int64(options.timeout))
        let session = try shell.connected()
        let count = (try? ConnectString(shell.servers).servers.count) ?? 0
        let patience = firstConnectionPatience + earlyAttempt * (count / 2)
        do throws(ZooKeeperError) {
            try await session.waitUntilConnected(
                patience: options.waitsForConnection ? timeout : min(timeout, patience),
                isPersistent: options.waitsForConnection)
        } catch {
            await shell.close()
            if error.code == .authFailed {
                throw error.cause.map { .failedKerberos($0) } ?? .refusedLogin
            }
            guard error.code == .connectionLoss else { throw CommandFailure(error) }
            if let server = await shell.findTLS(shell.servers) {
                throw .encrypted(server)
            }
            throw .unreachable(shell.servers, error.cause)
        }
    }
}
