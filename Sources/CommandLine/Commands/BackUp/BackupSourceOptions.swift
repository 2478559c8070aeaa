import ArgumentParser
import Backups
import Kubernetes

/// The options that name the ensemble of a backup.
struct BackupSourceOptions: ParsableArguments {
    @Option(
        name: [
            .customLong("server"), .customLong("server", withSingleDash: true), .customShort("s"),
        ],
        help: "HOST:PORT,... of all servers of an ensemble, instead of one of this machine.")
    var server: String?

    @Option(
        name: .long,
        help: """
            File with user:password, if only some users may read the members; with the \
            administrator's, the backup also gets the addresses of clients.
            """,
        completion: .file())
    var credential: String?

    @OptionGroup var ensemble: EnsembleOptions

    @Option(
        name: .long, help: "The spec of servers that aviary does not start.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @Option(
        name: .long,
        help: "The zoo.cfg of a server, if its ensemble has TLS or passwords between the servers.",
        completion: .file(extensions: ["cfg"]))
    var config: String?

    @Option(
        name: .long, help: "The file with the secret between the servers, for --server and --spec.",
        completion: .file())
    var secret: String?

    func validate() throws {
        let count = [spec, config ?? server, ensemble.name].count { $0 != nil }
        guard count <= 1 else {
            throw ValidationError("name one ensemble: --ensemble, --server, --spec or --config")
        }
        if count == 0 { try Pod.current?.requireOwnMembers() }
    }

    var source: BackupSource {
        var (server, config) = (server, config)
        switch server ?? config == nil ? try? ensemble.target(spec) : nil {
        case .addresses(let addresses): server = addresses
        case .server(let found): config = found.configuration
        case .managed, .spec, nil: break
        }
        var source = BackupSource(
            server: server, config: config, credential: credential, in: ensemble.place.home
        ) { try own() }
        source.secret = secret
        return source
    }

    /// Returns the ensemble of the spec, or of this machine.
    private func own() throws -> BackupSource.Known {
        let target = try ensemble.target(spec)
        if case .spec(let read, _) = target { return .external(read) }
        return .managed(try target.managed())
    }
}
