import ArgumentParser
import Ensembles
import Faults
import Messages
import Runtimes
import Specs

/// The subcommand `aviary test [SPEC] [-n 3] [--chaos SEED] -- COMMAND`.
struct TestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Run a command with an ensemble of its own, which is gone afterwards.",
        discussion: """
            The command finds the addresses of the servers in ZOOKEEPER_CONNECT, as in \
            localhost:2181,localhost:2182, and the same in ZOOKEEPER_HOSTS, ZK_HOST and ZK_HOSTS. \
            'aviary kill 2' and other subcommands that it calls are about these servers. The exit code is that \
            of the command. Several tests can run at once.

            With --chaos, servers are killed, paused and parted from each other while the command \
            runs, and standard error has a line for each fault. The same seed gives the same faults in \
            the same order. A majority always works. To stop the faults before its last checks, the \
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

    @Flag(
        name: .long,
        help:
            "Require TLS. The folder $ZOOKEEPER_TLS has the files of a client, as from 'aviary tls client'."
    )
    var secure = false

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

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    func validate() throws {
        if folder != nil { return }
        guard !command.isEmpty else {
            throw ValidationError.missingCommand("\(run: .test, "--", "pytest")")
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
        if let folder { return TemporaryEnsemble.cleanUp(folder, .own) }
        try Program.run {
            TestRun.prepare()
            var desired = try spec.map { try SpecFile.readToStart($0) }
            if secure {
                desired = desired ?? .local(name: "test", count: count ?? 3)
                if desired?.tlsStage == .off { desired?.tls = TLSSpec(.auto) }
                desired?.tls?.stage = .required
            }
            try desired?.checkApplications()
            let test = try TestRun(desired, count: count ?? 3, chaos: chaos, .own)
            defer { test.remove() }
            let ensemble = try start(test)
            throw ExitCode(
                try test.perform(command, with: ensemble, showsFaults: showFaults ?? true))
        }
    }

    /// Signals interrupt only the start; later they are for the command.
    private func start(_ test: TestRun) throws -> ManagedEnsemble {
        let interruption = Interruption()
        let ensemble = try test.start(timeout: timeout) { interruption.hasCome }
        guard let applications = ensemble.spec.applications else { return ensemble }
        let failure = OwnThread("access").wait {
            [folder = ensemble.folder, timeout] () -> (any Error)? in
            do {
                _ = try await ManagedEnsemble(folder).changeAccess(
                    to: applications, seconds: timeout)
            } catch {
                return error
            }
            return nil
        }
        if let failure { throw failure }
        return ensemble
    }
}
