import ArgumentParser
import AviaryClient
import Configuration
import ContainerImage
import Ensembles
import Formats
import ServerProbes
import Storage

/// The subcommand `aviary health --live|--ready`, for probes that run without a shell.
struct HealthCommand: ParsableCommand {
    enum Question: String, EnumerableFlag {
        case live, ready

        static func help(for question: Question) -> ArgumentHelp? {
            switch question {
            case .live: "Ask whether the server is alive, with or without a quorum."
            case .ready: "Ask whether the server is up to date and part of a quorum."
            }
        }
    }

    static let configuration = CommandConfiguration(
        commandName: "health", abstract: "Ask whether a server is alive, or ready for clients.",
        discussion: """
            Exit code 0 is yes, 1 is no; standard output gives the reason in one line. In a \
            container it asks the container's own server. For an ensemble of this machine the \
            answer is yes if at least one server is alive or ready.
            """)

    @Flag(help: "The question; default: --ready.")
    var question = Question.ready

    @Option(
        name: .long,
        help: """
            HOST:PORT of the server. Default: this container's server, the current ensemble, or \
            localhost:2181.
            """)
    var server: String?

    @OptionGroup var ensemble: EnsembleOptions

    @Option(
        name: .long, help: "How long to wait for an answer: 5s, or milliseconds. Default: 2000.",
        transform: { text in
            guard let count = DurationText.milliseconds(text, bareUnit: 1),
                (1...600_000).contains(count)
            else { throw ValidationError("it is a duration from 1ms to 10m, not \(text)") }
            return Int(count)
        })
    var timeout = 2000

    @Option(
        name: .long,
        help: ArgumentHelp(
            "With --server: use the certificates of this zoo.cfg.", valueName: "file"))
    var keysOf: String?

    func validate() throws {
        if server != nil, place == nil {
            throw ValidationError("--server is HOST:PORT, as in localhost:2181")
        }
    }

    func run() throws {
        try Program.run {
            let health = try health()
            Program.show(health.reason)
            if !health.isGood { throw ExitCode(ExitStatus.failed.rawValue) }
        }
    }

    private func health() throws -> ServerHealth {
        if let place { return health(of: place, try security()) }
        let home = ensemble.place.home
        guard ensemble.name != nil || !home.names.isEmpty else {
            guard let own = Container.health else { return health(of: Container.client) }
            return question == .live
                ? own.way.alive(own.access, milliseconds: timeout)
                : own.way.ready(own.access, milliseconds: timeout)
        }
        let target = try ensemble.target()
        var last = ServerHealth(
            false,
            "\(question == .live ? "not alive" : "not ready"): no server of \(target.word) runs")
        let places =
            try target.folder.map { try ManagedEnsemble($0).runningPlaces() }
            ?? ConnectString.eachServer(in: target.connectString()).map { ($0.host, $0.port) }
        for place in places {
            last = try health(of: place, target.security)
            if last.isGood { break }
        }
        return last
    }

    private func security() throws -> ClientSecurity {
        guard let keysOf else { return .ofEnvironment }
        guard let bytes = try NamedFile.read(keysOf) else {
            throw ValidationError("--keys-of: there is no file \(keysOf)")
        }
        let settings = ServerConfiguration.parse(FileText.decode(bytes), file: keysOf).configuration
        return ClientSecurity(beside: settings, in: POSIXFileSystem())
    }

    private func health(
        of place: (host: String, port: Int), _ security: ClientSecurity = .ofEnvironment
    ) -> ServerHealth {
        let place = ProbeAddress(host: place.host, port: place.port, security: security)
        return question == .live
            ? .alive(place, milliseconds: timeout) : .ready(place, milliseconds: timeout)
    }

    private var place: (host: String, port: Int)? {
        guard let server, let all = try? ConnectString.eachServer(in: server), all.count == 1 else {
            return nil
        }
        return (all[0].host, all[0].port)
    }
}
