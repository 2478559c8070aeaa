import ArgumentParser
import Configuration
import Ensembles
import Formats
import Messages
import Runtimes
import ServerDriver
import ServerHosts
import Specs
import SystemCalls

/// The subcommand `aviary roll [ID…] [SPEC] [--binary PATH|--image NAME|--restart COMMAND]`.
struct RollCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "roll", abstract: "Restart servers one after the other, the leader last.",
        discussion: """
            Each server has all data of the leader again before the next one stops. --binary \
            upgrades the servers. If a server does not come back, it gets its old binary again, \
            and no other server is restarted. With 'runtime: external' name the spec and a command \
            that restarts one server, as in --restart 'ssh "$AVIARY_HOST" systemctl restart \
            zookeeper'. Without --restart, on a terminal, it names each server and waits until you \
            have restarted it.
            """)

    @Argument(
        help: "The servers by id or host (default: all), and the ensemble, as with --ensemble.",
        completion: .file(extensions: ["yaml", "yml"]))
    var words: [String] = []

    @Option(name: .long, help: "The binary to start the servers with.", completion: .file())
    var binary: String?

    @Option(name: .long, help: "The image to start the servers with (runtime docker).")
    var image: String?

    @Option(
        name: .long,
        help: """
            The command that restarts one server (runtime external). It finds the server's id in \
            AVIARY_ID, its host in AVIARY_HOST, and its client address in AVIARY_CLIENT.
            """)
    var restart: String?

    @OptionGroup var options: ChangeOptions

    private var servers: [String] { words.filter(isServer) }
    private var specs: [String] { words.filter { !isServer($0) } }

    /// Beside a spec or an address, the other words name servers, also by hosts that no record has.
    private func isServer(_ word: String) -> Bool {
        options.ensemble.place.home.isServer(word)
            || !EnsembleTarget.isSource(word) && ![".yaml", ".yml"].contains(where: word.hasSuffix)
                && words.contains(where: EnsembleTarget.isSource)
    }

    func validate() throws {
        if image?.hasPrefix("-") ?? false {
            throw ValidationError("--image is the name of an image, which does not begin with -")
        }
        if specs.count > 1 {
            throw ValidationError(
                "roll takes server ids and one spec, not \(specs.joined(separator: " and "))")
        }
        if restart?.allSatisfy({ $0 == " " }) ?? false {
            throw ValidationError("--restart needs a command")
        }
    }

    func run() async throws {
        try await Program.run {
            var options = options
            if specs.first ?? options.ensemble.name != nil {
                let target = try options.ensemble.target(specs.first)
                guard let folder = target.folder else {
                    let found = try await EnsembleHandle(
                        target, credential: options.credential, forChange: true)
                    return try await rollExternal(found.spec, target.word)
                }
                options.ensemble.name = folder.name
            }
            try await rollOwn(options)
        }
    }

    /// Rolls servers that aviary has started.
    private func rollOwn(_ options: ChangeOptions) async throws {
        let action =
            ["roll", binary.map { Files.absolute($0) }, image, restart].map { $0 ?? "" } + servers
        try await options.change(action: action.joined(separator: " ")) { desired, folder in
            let isDocker = desired.spec.runtime == .docker
            if isDocker ? binary != nil : image != nil {
                throw LauncherError(
                    .misused,
                    "the servers of \(folder.name) start from "
                        + (isDocker ? "an image: --image NAME" : "a program: --binary PATH"))
            }
            if restart != nil {
                throw LauncherError(
                    .misused,
                    "aviary restarts the servers of \(folder.name) itself: leave --restart out")
            }
            let path = binary.map { Files.absolute($0) }
            if let path, !Files.may(.execute, path) {
                throw LauncherError(
                    .misused,
                    "\(path) cannot be executed. To see why: ls -l \(path)")
            }
            if let source = path ?? image { try checkRelease(of: source, desired.spec) }
            let ids = try folder.state.presentServers(servers, for: .roll)
            try desired.roll(ids, binary: path ?? image, mark: RollCommand.mark())
        }
    }

    /// Refuses an earlier release that would shut out applications of the spec.
    private func checkRelease(of source: String, _ spec: EnsembleSpec) throws {
        guard spec.applications?.hasListsOrReaders == true, !options.acceptOutage else { return }
        let program = image == nil ? [source] : ["docker", "run", "--rm", source, "aviary"]
        let version = Command.run(program + ["--version"], seconds: 600).output.prefix {
            !$0.isNewline
        }
        guard ["0.1.", "0.2."].contains(where: version.hasPrefix)
        else { return }
        throw LauncherError(
            "release \(String(version)) would shut out applications with a list of paths or with reads. Nothing was changed. "
                ++ "Give each application one path and no reads, and type: \(run: .apply, "SPEC"). Or add --accept-outage"
        )
    }

    /// Rolls servers that aviary did not start.
    private func rollExternal(_ spec: EnsembleSpec, _ path: String) async throws {
        if binary != nil || image != nil {
            throw LauncherError(
                .misused,
                "aviary did not start the servers of \(spec.name). Install the new program on their hosts, "
                    + "then restart each server: --restart COMMAND")
        }
        guard restart != nil || Program.isAttended else {
            let example = #"'ssh "$AVIARY_HOST" systemctl restart zookeeper'"#
            throw LauncherError(
                .misused,
                """
                aviary did not start the servers of \(spec.name). Name the command that restarts \
                one: \(run: .roll, path, "--restart", example). Or run the command in a terminal \
                without --restart, and restart each server when aviary names it
                """ as Message)
        }
        let restarter: any ServerRestarter =
            if let restart { CommandRestarter(restart) } else { OperatorRestarter() }
        let ids = try servers.map { try Int($0) ?? spec.server(on: $0) }
        let roll = try ExternalRoll(
            spec, ids, by: restarter, seconds: options.timeout, home: options.ensemble.place.home
        ) { left in
            resume(left, path)
        }
        let authentication = try options.authentication()
        try await options.apply(
            { settings in
                var settings = settings
                settings.specFile = path
                return try ChangeApplier(roll, authentication: authentication, settings)
            },
            name: spec.name, done: { RollCommand.text(spec.name, $0) },
            interrupted: {
                "interrupted between two servers. To continue: \(roll.resume)"
            }
        )
    }

    private static func text(_ name: String, _ report: ChangeReport) -> String {
        "\(report.probe.summary)\nThe roll of \(name) is done: \(report.effort)."
    }

    /// Returns the command that continues the roll with the remaining servers.
    private func resume(_ left: [Int], _ path: String) -> Remedy {
        // Without ids the command would restart all servers.
        guard !left.isEmpty else { return Remedy(.wait, [ShellWord.quoted(path)]) }
        var words = [ShellWord.quoted(path)] + left.map(String.init)
        if let restart { words += ["--restart", ShellWord.quoted(restart)] }
        return Remedy(.roll, words + options.repeated)
    }

    /// Returns a random mark that distinguishes this roll from every other one.
    private static func mark() -> String {
        String(UInt64.random(in: .min ... .max), radix: 16)
    }
}
