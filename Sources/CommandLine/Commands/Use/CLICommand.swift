import ArgumentParser
import Ensembles
import InteractiveShell
import ServerDriver
import ServerProbes

/// The subcommand `cli`.
struct CLICommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cli",
        abstract: "Open the ZooKeeper shell, or run one command in it.",
        discussion: """
            aviary cli [-server HOST:PORT,...[/CHROOT]] [-e ENSEMBLE] [-timeout MILLISECONDS] [-r] \
            [-waitforconnection] [-strict | -no-strict] [-client-configuration FILE] [COMMAND [ARGUMENT...]]

            Without -server it connects to an ensemble of this machine: the one that -e names, \
            else the current or the only one. If this machine has no ensemble, it connects to \
            localhost:2181.

            The commands and their output are those of zkCli; `aviary cli help` lists them. Results \
            go to stdout, events and errors to stderr. Exit codes: 0 done, 1 failed, 64 misused, 69 \
            no server could be reached, 127 no such command. Commands from a pipe or a file fail if any of \
            them fails, unless you add -no-strict.
            """)

    /// The shell's own arguments, not parsed here: its options have one dash, as those of zkCli.
    @Argument(parsing: .captureForPassthrough, help: "Options and a command, as for zkCli.")
    var arguments: [String] = []

    func run() async throws {
        var words = arguments
        var security = ClientSecurity.ofEnvironment
        try Program.run {
            guard let target = Shell.target(of: arguments) else { return }
            let found = try EnsembleTarget(ofClient: target.ensemble, in: EnsembleHome())
            if case .addresses = found, target.ensemble == nil { return }
            let servers =
                try (target.isLocal ? found.folder?.state.spec?.connectString : nil)
                ?? found.connectString(withTLS: Shell.usesTLS(arguments), seconds: target.patience)
            (words, security) = (["-server", servers] + words, try found.security)
        }
        let code = await Shell.run(
            arguments: words, version: AviaryVersion.serverLine, security: security,
            areScriptsStrict: true)
        if code != 0 { throw ExitCode(code) }
    }
}
