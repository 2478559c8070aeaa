import ArgumentParser
import Formats
import Messages
import Reconciler
import Runtimes
import ServerProbes
import Storage
import Takeover

/// The subcommand `aviary takeover HOST:PORT,…|ZOO_CFG…|SPEC [--back] [--services | --switch COMMAND]`.
struct TakeoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "takeover",
        abstract: "Replace Apache ZooKeeper's servers by Aviary's while clients work, and back.",
        discussion: """
            One server after the other is replaced, the leader last. Each one keeps its zoo.cfg, its \
            data and its addresses, and has all data of the leader again before the next one stops. \
            With --services, aviary itself replaces each one: a systemd service, a container or a \
            process, on this machine or by ssh. --switch names a command that does it instead. \
            Without both, on a terminal, aviary says what to type for each server, and waits. After \
            an interruption, the same again continues. With --services, or if you name the zoo.cfg \
            of every server, it first tells which settings Aviary does not have.
            """)

    @Argument(
        help: "HOST:PORT,HOST:PORT of servers, the zoo.cfg of every server, or a spec.",
        completion: .file())
    var sources: [String]

    @Flag(name: .long, help: "Replace Aviary's servers by Apache ZooKeeper's.")
    var back = false

    @Flag(name: .customLong("plan"), help: "Show the steps, and change nothing.")
    var isOnlyPlanned = false

    @Flag(
        name: .long,
        help: """
            Replace systemd services, containers and processes directly, on other hosts by ssh.
            """)
    var services = false

    @Option(
        name: .customLong("ssh-option"), parsing: .unconditionalSingleValue,
        help: "With --services: an option for ssh, as after 'ssh -o', such as User=root.")
    var sshOptions: [String] = []

    @Option(name: .long, help: "With --services: the container image of Aviary.")
    var image = "aviary"

    @Flag(
        name: .customLong("accept-jobs"),
        help: """
            With --services: go on although crontabs or scripts may start an old server again.
            """)
    var acceptsJobs = false

    @Option(
        name: .customLong("switch"),
        help: """
            The command that replaces one server. It finds the server's id in AVIARY_ID, its host in \
            AVIARY_HOST, its client address in AVIARY_CLIENT, and the product to start, aviary or \
            apache, in AVIARY_PRODUCT.
            """)
    var command: String?

    @OptionGroup var options: ChangeOptions

    private var product: ServerProduct { back ? .apache : .aviary }

    func validate() throws {
        try options.ensemble.requireName()
        guard !sources.isEmpty else {
            throw ValidationError("name a server as HOST:PORT, the zoo.cfg files, or a spec")
        }
        if services, command != nil {
            throw ValidationError("--services and --switch are two ways: choose one")
        }
        if !services, !sshOptions.isEmpty || image != "aviary" || acceptsJobs {
            throw ValidationError("--ssh-option, --image and --accept-jobs need --services")
        }
        if command?.allSatisfy({ $0 == " " }) ?? false {
            throw ValidationError("--switch needs a command")
        }
    }

    func run() async throws {
        try await Program.run {
            let takeover = EnsembleTakeover(
                to: product, by: method, timeout: options.timeout,
                home: options.ensemble.place.home, resume: again, note: Program.note)
            let roll =
                if let specFile {
                    try takeover.roll(of: SpecFile.read(specFile))
                } else {
                    try await takeover.roll(
                        of: sources, named: options.ensemble.name, credential: options.credential)
                }
            let spec = roll.spec
            let authentication = try options.authentication()
            try requireReplacer()
            func applier(_ settings: ChangeSettings) throws -> ChangeApplier {
                var settings = settings
                settings.specFile = specFile ?? "SPEC"
                settings.isOutageAccepted = options.acceptOutage
                return try ChangeApplier(roll, authentication: authentication, settings)
            }
            let (plan, notes, obstacle) = try await takeover.plan(
                roll, isOnlyPlanned: isOnlyPlanned
            ) {
                try await applier(ChangeSettings()).plan()
            }
            if isOnlyPlanned {
                options.output.show(plan.json(ensemble: spec.name), plan.text(ensemble: spec.name))
                for line in notes { Program.note(line) }
                if let obstacle { throw obstacle }
                if plan.obstacle != nil { throw ExitCode(ExitStatus.failed.rawValue) }
                if !plan.entries.isEmpty { throw ExitCode(ExitStatus.planHasChanges.rawValue) }
                return
            }
            if !plan.entries.isEmpty { Program.note(plan.text(ensemble: spec.name) + "\n") }
            try await options.apply(
                applier, name: spec.name, done: { text(spec.name, $0) },
                fields: { [TakeoverCommand.pause(in: $0)] },
                interrupted: {
                    "interrupted between two servers. To continue: \(again)"
                })
        }
    }

    private var specFile: String? {
        guard sources.count == 1, let only = sources.first else { return nil }
        let isSpec = only.hasSuffix(".yaml") || only.hasSuffix(".yml") || NamedFile.isPassing(only)
        return isSpec ? only : nil
    }

    private var method: EnsembleTakeover.Method {
        guard services else { return .command(command) }
        return .services(
            EnsembleTakeover.Services(
                program: Program.path, image: image, sshOptions: sshOptions,
                acceptsJobs: acceptsJobs))
    }

    /// Throws if the operator would have to replace the servers, and is not there.
    private func requireReplacer() throws {
        if services || command != nil || Program.isAttended || isOnlyPlanned { return }
        throw LauncherError(
            .misused,
            "add --services, and aviary replaces each server itself. Or name the command that "
                + "replaces one server: --switch 'ssh \"$AVIARY_HOST\" "
                + "/usr/local/bin/replace-zookeeper \"$AVIARY_PRODUCT\"'. Or run this in a "
                + "terminal without both, and replace each server when aviary names it")
    }

    /// The command that continues.
    private var again: Remedy {
        var words = sources.map { ShellWord.quoted($0) }
        if back { words.append("--back") }
        if services { words.append("--services") }
        for option in sshOptions { words += ["--ssh-option", ShellWord.quoted(option)] }
        if image != "aviary" { words += ["--image", ShellWord.quoted(image)] }
        if acceptsJobs { words.append("--accept-jobs") }
        if let command { words += ["--switch", ShellWord.quoted(command)] }
        return Remedy(.takeover, words + options.repeated)
    }

    /// How long clients waited at most since a server of Aviary leads; null if none has led.
    private static func pause(in report: ChangeReport) -> JSONValue.Field {
        let gap = report.probe.longestGapLedByAviary
        return JSONValue.Field(
            "longestGapSinceAviaryLeadsMilliseconds",
            gap.map { .integer(Int(($0 * 1000).rounded())) } ?? .null)
    }

    private func text(_ name: String, _ report: ChangeReport) -> String {
        guard report.stepCount > 0 else {
            return "all servers of \(name) are \(product.name)'s: nothing to change"
        }
        return "\(report.probe.summary)\nAll servers of \(name) are \(product.name)'s now: "
            + "\(report.effort)."
    }
}
