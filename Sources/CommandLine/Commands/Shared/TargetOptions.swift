import ArgumentParser
import Messages
import ServerProbes
import Storage
import SystemCalls

/// All ways to name the ensemble that a command looks at.
struct TargetOptions: ParsableArguments {
    @Argument(
        help: "The ensemble, as with --ensemble.",
        completion: .file(extensions: ["yaml", "yml", "cfg"]))
    var spec: String?

    @OptionGroup var connection: ConnectionOptions

    func target() throws -> EnsembleTarget {
        let ensemble = connection.ensemble
        return try EnsembleTarget(
            spec, name: ensemble.name, server: connection.server, in: ensemble.place.home)
    }

    func resolve(credential: String? = nil) async throws -> EnsembleHandle {
        let named = try connection.clientConfiguration.map { file in
            do { return try ClientSecurity(file: file, in: POSIXFileSystem()) } catch {
                throw LauncherError(.misused, LauncherError(describing: error).message)
            }
        }
        if let named { ClientSecurity.ofEnvironment = named }
        let found = try await EnsembleHandle(target(), credential: credential)
        // The file also goes before the certificates of a zoo.cfg.
        if let named { ClientSecurity.ofEnvironment = named }
        return found
    }
}

/// The ensemble or its addresses, and the settings of a client.
struct ConnectionOptions: ParsableArguments {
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

    @OptionGroup var ensemble: EnsembleOptions
}
