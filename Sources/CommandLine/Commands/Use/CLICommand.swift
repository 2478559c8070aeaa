import ArgumentParser
import Configuration
import Ensembles
import InteractiveShell
import Messages
import ServerDriver
import ServerProbes
import SystemCalls

/// The subcommand `cli`.
struct CLICommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cli",
        abstract: "Open the ZooKeeper shell, or run one command in it.",
        discussion: """
            aviary cli [-server HOST:PORT,...[/CHROOT]] [-e ENSEMBLE] [-timeout MILLISECONDS] [-r] \
            [-waitforconnection] [-strict] [-client-configuration FILE] [COMMAND [ARGUMENT...]]

            Without -server it connects to an ensemble of this machine: the one that -e names, \
            else the current or the only one. If this machine has no ensemble, it connects to \
            localhost:2181.

            The commands and their output are those of zkCli; `aviary cli help` lists them. Results \
            go to stdout, events and errors to stderr. Exit codes: 0 done, 1 failed, 64 misused, 69 \
            no server could be reached, 127 no such command.
            """)

    /// The shell's own arguments, not parsed here: its options have one dash, as those of zkCli.
    @Argument(parsing: .captureForPassthrough, help: "Options and a command, as for zkCli.")
    var arguments: [String] = []

    func run() async throws {
        var words = arguments
        var security = ClientSecurity.ofEnvironment
        try Program.run {
            guard let target = Shell.target(of: arguments) else { return }
            let home = EnsembleHome()
            if target.ensemble == nil, home.names.isEmpty {
                (words, security) = OwnServer.shell(words)
                return
            }
            let folder = try home.find(target.ensemble)
            words = ["-server", try servers(of: folder, for: target)] + words
            security = folder.securityOfClients
        }
        let code = await Shell.run(
            arguments: words, version: AviaryVersion.serverLine, security: security)
        if code != 0 { throw ExitCode(code) }
    }

    /// Returns the addresses of the running servers only: another ensemble may use the ports of
    /// stopped ones.
    private func servers(of folder: EnsembleFolder, for target: Shell.Target) throws -> String {
        if target.isLocal { return try folder.load()?.connectString ?? "" }
        let end = MonotonicClock.seconds() + target.patience
        while true {
            let running = try folder.runningAddresses()
            if !running.isEmpty {
                let places = Shell.usesTLS(arguments) ? try folder.secured(running) : running
                return places.joined(separator: ",")
            }
            guard MonotonicClock.seconds() < end else { break }
            MonotonicClock.sleep(milliseconds: 100)
        }
        throw LauncherError(
            .unreachable,
            "\(folder.name) is stopped. Start it: \(run: .up, "--ensemble", folder.name)")
    }
}

extension EnsembleFolder {
    /// Returns the addresses for TLS of the servers with these addresses for plain connections.
    func secured(_ running: [String]) throws -> [String] {
        guard let spec = try load(), spec.tlsStage == .off else { return running }
        let secured = spec.servers.compactMap { server -> String? in
            let host = HostName.bracketed(spec.clientHost(of: server))
            guard let port = server.ports.secureClient,
                running.contains("\(host):\(server.ports.client)")
            else { return nil }
            return "\(host):\(port)"
        }
        guard secured.isEmpty else { return secured }
        throw LauncherError(
            .misused,
            "\(name) has no port for TLS (secureClient in its spec). Name one with -server, or leave "
                + "out -client-configuration.")
    }
}
