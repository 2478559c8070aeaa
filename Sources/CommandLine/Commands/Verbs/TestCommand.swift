import ArgumentParser
import Ensembles
import Faults
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The verb `aviary test [SPEC] [-n 3] [--chaos SEED] -- COMMAND`.
struct TestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Run a command with an ensemble of its own, which is gone afterwards.",
        discussion: """
            The command finds the addresses of the servers in ZOOKEEPER_CONNECT, as in \
            localhost:2181,localhost:2182, and the same in ZOOKEEPER_HOSTS, ZK_HOST and ZK_HOSTS. \
            'aviary kill 2' and other verbs that it calls are about these servers. The exit code is that \
            of the command. Several tests can run at once.

            With --chaos, servers are killed, paused and parted from each other while the command \
            runs, and standard error has a line for each fault. The same seed gives the same faults in \
            the same order. A majority always works. To end the faults before its last checks, the \
            command deletes the file $AVIARY_FAULTS.
            """)

    @Argument(
        help: "The ensemble spec, a YAML file. Default: three servers.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @Option(
        name: [.customShort("n"), .customLong("servers")], parsing: .unconditional,
        help: "The number of servers.")
    var count: Int?

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait until the ensemble is ready: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    @Option(
        name: .long, parsing: .unconditional,
        help: "Let servers fail, in an order that this number decides.")
    var chaos: UInt64?

    @Flag(
        name: .long, inversion: .prefixedNo,
        help: "Show each fault at once (the default), or all at the end if the command fails.")
    var showFaults: Bool?

    /// The folder that this process removes as soon as its input ends.
    @Option(name: .customLong("clean-up"), help: .hidden)
    var folder: String?

    func validate() throws {
        if folder != nil { return }
        guard !command.isEmpty else {
            throw ValidationError("write the command after --, as in: aviary test -- pytest")
        }
        if let count, !(1...255).contains(count) {
            throw ValidationError("-n is the number of servers, 1 to 255")
        }
        if count != nil, spec != nil {
            throw ValidationError("the spec sets the number of servers: leave out -n")
        }
        if chaos != nil, let count, count < 3 {
            throw ValidationError("--chaos needs three servers: a majority of them always works")
        }
        if chaos == nil, showFaults != nil {
            throw ValidationError("--show-faults is about the faults of --chaos SEED")
        }
    }

    func run() throws {
        if let folder { return PassingEnsemble.cleanUp(folder) }
        try Program.run {
            unsafe setenv(PassingFiles.variable, "1", 1)
            // The command must get what this process got, such as the pipe of `<(generate)`.
            GuardedGroup.prepare()
            let wanted = try spec.map { try SpecFile.read($0) }
            if let wanted, wanted.runtime != .process {
                throw LauncherError(
                    .wrong,
                    "aviary test starts the servers as processes of this machine: write 'runtime: "
                        + "process' into the spec, or nothing")
            }
            let passing = try PassingEnsemble()
            defer { passing.remove() }
            let links = chaos == nil ? nil : TestCommand.links(for: wanted)
            let ensemble = try start(wanted, in: passing.home, links)
            let faults = try chaos.map {
                try FaultDriver(
                    $0, ensemble, links, mark: passing.home.path + "/.faults",
                    isLoud: showFaults ?? true)
            }
            throw ExitCode(try perform(ensemble, passing.home, faults))
        }
    }

    /// Returns what can part the servers of a spec; nil if nothing can.
    private static func links(for spec: EnsembleSpec?) -> ServerLinks? {
        let isEncrypted = (spec?.config ?? []).contains {
            $0.key == "sslQuorum" || $0.key.hasPrefix("quorum.auth")
        }
        let isLocal = (spec?.servers ?? []).allSatisfy {
            ["localhost", "127.0.0.1"].contains($0.host)
        }
        return isLocal && !isEncrypted ? ServerLinks() : nil
    }

    private func start(
        _ wanted: EnsembleSpec?, in home: EnsembleHome, _ links: ServerLinks?
    ) throws -> ManagedEnsemble {
        let interruption = Interruption()
        var spec =
            wanted ?? EnsembleSpec.local(name: PassingEnsemble.name, count: count ?? 3)
        spec.name = PassingEnsemble.name
        for place in spec.servers.indices {
            // A spec may name the data of real servers, and several tests may use it at once.
            (spec.servers[place].dataDir, spec.servers[place].dataLogDir) = (nil, nil)
            spec.servers[place].arePortsChosen = false
        }
        // The data is deleted at the end, so it must not survive a loss of power.
        var defaults = [ConfigEntry(key: "forceSync", value: "no")]
        if chaos == nil {
            // Many ensembles may share the processor. Their leaders are then silent now and then, and
            // elections would only add to the load.
            defaults.append(ConfigEntry(key: "aviary.leaderTimeoutMs", value: "2000"))
        }
        spec.config += defaults.filter { entry in
            !spec.config.contains { $0.key == entry.key }
        }
        var ensemble = try ManagedEnsemble(
            spec.closedByDefault(), in: home.folder(spec.name), binary: Program.path)
        ensemble.detour = links
        _ = try ensemble.folder.exclusivelyBeginning(for: "test") { try ensemble.start() }
        let (isReady, status) = ensemble.wait(seconds: timeout) {
            $0.isReady
        } while: { status in
            ProcessEnding.reap()
            return !interruption.hasCome && status.servers.allSatisfy { $0.pid != nil }
        }
        guard !isReady else { return ensemble }
        if interruption.hasCome { throw LauncherError(.interrupted, "interrupted") }
        for (server, row) in zip(ensemble.servers, status.servers) where row.mode == nil {
            Program.note("server \(row.id): \(MergedLog.reason(of: server))")
        }
        throw LauncherError(
            .unreachable,
            "the servers are not ready: \(status.missing ?? "a server is late")")
    }

    /// Runs the command to its end, and returns its exit code.
    ///
    /// All signals reach the command, which decides what they mean. If this process is killed, the command
    /// ends too.
    private func perform(
        _ ensemble: ManagedEnsemble, _ home: EnsembleHome, _ planned: FaultDriver?
    ) throws -> Int32 {
        let variables =
            ConnectVariables.all(ensemble.spec.connectString)
            + ["AVIARY_HOME=\(home.path)", "\(PassingFiles.variable)="]
            + (planned.map { ["AVIARY_FAULTS=\($0.mark)"] } ?? [])
        let group = try GuardedGroup(endsAll: true)
        group.prolong(.none)
        let numbers = CommandGuard.handled
        let sources = SignalSources.start(numbers) { group.signal($0) }
        defer { for source in sources { source.cancel() } }
        guard var faults = planned else {
            let code = group.runBlocking(command, adding: variables, meanwhile: nil)
            group.end()
            return code
        }
        let code = group.runBlocking(command, adding: variables) {
            ProcessEnding.reap()
            faults.proceed()
        }
        group.end()
        faults.mend()
        if code != 0 { faults.report(seed: chaos ?? 0) }
        return code
    }
}

extension GuardedGroup {
    /// Ends the guard, and leaves alone what the command has left in the background: tools such as Gradle
    /// use such processes again.
    fileprivate func end() {
        free()
        finishBlocking()
    }
}
