import Ensembles
import Kubernetes
import Messages
import SpecImport
import Specs
import Storage
import SystemCalls

/// The ensemble that a command means; finding it asks no server.
enum EnsembleTarget {
    /// An ensemble that the launcher has started.
    case managed(EnsembleFolder)
    /// A spec with `runtime: external`, and its path.
    case spec(EnsembleSpec, String)
    /// `HOST:PORT,…`, with or without a chroot.
    case addresses(String)
    /// The ensemble of a server with this zoo.cfg.
    case server(ConfiguredServer)

    /// Decides from an argument, `--ensemble` and `--server`.
    ///
    /// The first two can be a name, a spec, addresses or a zoo.cfg. Without all three it is the current
    /// or only ensemble, or else the server of this container or package.
    init(_ word: String? = nil, name: String?, server: String? = nil, in home: EnsembleHome) throws
    {
        let source = name.flatMap { !home.names.contains($0) && Self.isSource($0) ? $0 : nil }
        if let server {
            guard word == nil, name == nil else {
                throw LauncherError(.misused, "name the servers or an ensemble, not both")
            }
            self = .addresses(server)
        } else if let word {
            let isName = home.names.contains(word) && !Self.isFile(word)
            if let name, name != word, isName || source != nil {
                throw LauncherError(.misused, "name one ensemble, not both \(word) and \(name)")
            }
            self = try isName ? .named(word, in: home) : .read(word, as: name, in: home)
        } else if let source {
            self = try .read(source, as: nil, in: home)
        } else if name == nil, let own = ConfiguredServer.own(in: home) {
            Pod.current?.followAddresses()
            self = .server(own)
        } else {
            self = try .named(name, in: home)
        }
    }

    /// Decides for a client, which connects to `localhost:2181` if this machine has no ensemble.
    init(ofClient name: String?, server: String? = nil, in home: EnsembleHome) throws {
        guard name == nil, server == nil, home.names.isEmpty else {
            self = try EnsembleTarget(name: name, server: server, in: home)
            return
        }
        self = ConfiguredServer.closed.map { .server($0) } ?? .addresses("localhost:2181")
    }

    /// Whether a value of `--ensemble` can be addresses or a file.
    static func isSource(_ word: String) -> Bool {
        word == "-" || word.contains(":") || word.contains { "./".contains($0) } && isFile(word)
    }

    private static func isFile(_ path: String) -> Bool {
        do { return try NamedFile.read(path) != nil } catch { return error.code == .refused }
    }

    static func named(_ name: String?, in home: EnsembleHome) throws -> Self {
        let folder = try home.find(name)
        CommandHints.concern(folder.name, in: home)
        return .managed(folder)
    }

    private static func read(_ word: String, as name: String?, in home: EnsembleHome) throws -> Self
    {
        if ExistingServers(sources: [word]).isLive { return .addresses(word) }
        if let server = ConfiguredServer(file: word) { return .server(server) }
        let spec = try SpecFile.read(word)
        if spec.runtime == .external { return .spec(spec, word) }
        if name == nil { try SpecFile.checkName(spec.name, of: word, in: home) }
        return try .named(home.find(name ?? spec.name, of: spec, at: word).name, in: home)
    }

    /// The launcher's folder; nil if another tool starts the servers.
    var folder: EnsembleFolder? {
        if case .managed(let folder) = self { folder } else { nil }
    }

    /// The word that names the ensemble in a command.
    var word: String {
        switch self {
        case .managed(let folder): folder.name
        case .spec(_, let word), .addresses(let word): word
        case .server(let server): server.configuration
        }
    }

    /// Returns the ensemble for a command that needs its files and processes.
    func managed() throws -> ManagedEnsemble {
        guard let folder else {
            throw LauncherError(
                .misused,
                "this command needs an ensemble that aviary has started, by its name or spec. "
                    ++ "'\(run: .ls)' lists them")
        }
        try Upkeep(folder).catchUp()
        return try ManagedEnsemble(folder.state.requireSpec(), in: folder, binary: Program.path)
    }
}
