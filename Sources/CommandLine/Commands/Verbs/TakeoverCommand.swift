import ArgumentParser
import EnsemblePlan
import Formats
import Messages
import Runtimes
import ServerDriver
import ServerHosts
import ServerProbes
import SpecImport
import Specs
import Storage
import SystemCalls

/// The verb `aviary takeover HOST:PORT,…|ZOO_CFG…|SPEC [--back] [--services | --switch COMMAND]`.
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
            let found = try await found()
            let spec = found.spec
            let authentication = try options.authentication()
            let hosts = services ? hosts() : nil
            let roll = try ExternalRoll(
                spec, to: product, by: try means(hosts), seconds: options.timeout,
                home: options.ensemble.place.home, again: { _ in again })
            roll.doors = doors(found)
            func applier(_ settings: ChangeApplier.Settings) throws -> ChangeApplier {
                var settings = settings
                settings.specFile = specFile ?? "SPEC"
                settings.isOutageAccepted = options.acceptOutage
                return try ChangeApplier(roll, authentication: authentication, settings)
            }
            func planned() async throws -> ChangePlan {
                if let plan = try await applier(ChangeApplier.Settings()).plan() { return plan }
                throw LauncherError(
                    .unreachable,
                    "\(spec.name) has no leader, or its servers do not answer to srvr: add it to their "
                        + "4lw.commands.whitelist")
            }
            var plan = try await planned()
            var obstacle: LauncherError?
            if let hosts {
                // All hosts are asked first, so that no server stops before all can be replaced.
                let survey = try roll.survey(hosts)
                for line in survey.accounts + survey.notes { Program.note(line) }
                obstacle = survey.obstacle
                if let obstacle, !isOnlyPlanned { throw obstacle }
                if survey.hasNews { plan = try await planned() }
            }
            if isOnlyPlanned {
                options.output.show(plan.json(ensemble: spec.name), plan.text(ensemble: spec.name))
                if let obstacle { throw obstacle }
                if plan.obstacle != nil { throw ExitCode(ExitStatus.failed.rawValue) }
                if !plan.entries.isEmpty { throw ExitCode(ExitStatus.planHasChanges.rawValue) }
                return
            }
            if !plan.entries.isEmpty { Program.note(plan.text(ensemble: spec.name) + "\n") }
            try await options.apply(
                applier, name: spec.name, done: { text(spec.name, $0) },
                fields: { [TakeoverCommand.pause(in: $0)] },
                interrupted: { "interrupted between two servers. To continue: \(again)" })
        }
    }

    private var specFile: String? {
        guard sources.count == 1, let only = sources.first else { return nil }
        return only.hasSuffix(".yaml") || only.hasSuffix(".yml") ? only : nil
    }

    /// Returns the named addresses of all servers, if the members' own ones lead nowhere from here.
    ///
    /// Servers in containers have names that only containers know, and published ports.
    private func doors(_ found: EnsembleImport) -> [Int: ServerPlace] {
        guard found.named.count == found.spec.servers.count else { return [:] }
        let own = found.spec.servers.map { ServerPlace(host: $0.host, port: $0.ports.client) }
        guard ServerPlace.summaries(own).allSatisfy({ $0.version == nil }) else { return [:] }
        return found.named.mapValues { ServerPlace(host: $0.host, port: $0.port) }
    }

    /// Returns the spec of the servers.
    private func found() async throws -> EnsembleImport {
        let result: EnsembleImport
        let spec: EnsembleSpec
        if let specFile {
            spec = try SpecFile.read(specFile)
            result = EnsembleImport(spec: spec)
        } else {
            try refuseServerAlone()
            let found = try await imported()
            result = found
            spec = found.spec
            // The notes are about Aviary and its specs.
            if !back, spec.runtime == .external {
                for note in found.notes { Program.note("aviary: \(note)") }
                try checkFiles(of: spec)
            }
        }
        guard spec.runtime == .external else {
            if specFile == nil {
                let port = spec.servers.first?.ports.client ?? 2181
                throw alone(at: ServerPlace(host: "localhost", port: port))
            }
            let advice =
                back
                ? "To go back to Apache ZooKeeper, type 'aviary down \(spec.name)', "
                    + "and start its servers with their old zoo.cfg files"
                : "There is nothing to replace"
            throw LauncherError(
                .misused,
                "aviary itself starts the servers of \(spec.name). \(advice)")
        }
        if !back, !services, specFile != nil || existing.isLive { try review(result) }
        return result
    }

    /// Checks what can be known about the settings without a login on the hosts.
    private func review(_ found: EnsembleImport) throws {
        let review = SettingsReview(found.spec, doors: doors(found))
        for note in review.notes { Program.note(note) }
        guard !review.refusals.isEmpty else { return }
        throw LauncherError(
            .wrong,
            review.refusals.joined(separator: "\n")
                + "\nAviary would not start with these settings. "
                + "Nothing was changed")
    }

    private var existing: ExistingServers {
        ExistingServers(sources: sources, credential: options.credential)
    }

    /// Throws if a named address is that of a server without others.
    private func refuseServerAlone() throws {
        guard let place = try existing.standalone() else { return }
        throw alone(at: place)
    }

    /// The error for a server without others, with what to type instead.
    private func alone(at place: ServerPlace) -> LauncherError {
        let words = ServerReplacement(of: place, by: product).text
        return LauncherError(
            .misused,
            "the server at \(place.text) stands alone, so its clients must wait while it is "
                + "replaced.\n\(words)")
    }

    /// Refuses files from which a server of Aviary would not start, before any server stops.
    ///
    /// A file that was copied from another host cannot be checked with what belongs to it.
    private func checkFiles(of spec: EnsembleSpec) throws {
        let fileSystem = POSIXFileSystem()
        let isHere = spec.servers.allSatisfy { server in
            server.dataDir.map { (try? fileSystem.exists($0)) ?? false } ?? false
        }
        guard isHere else {
            if services || existing.isLive { return }
            return Program.note(
                "aviary: these files are copies, so the logins and the options of Java on their hosts "
                    + "were not checked. Aviary does not start if they use Kerberos. Add --services to "
                    + "check them")
        }
        let refusals = sources.compactMap { ServerProgram.refusal(of: Program.absolute($0)) }
        guard !refusals.isEmpty else { return }
        throw LauncherError(
            .wrong,
            refusals.joined(separator: "\n") + "\nAviary would not start from these files. Nothing "
                + "was changed")
    }

    /// Reads the members from the running servers, or from their files.
    ///
    /// If an earlier takeover was killed, a server may just be starting.
    private func imported() async throws -> EnsembleImport {
        let existing = existing
        let begun = MonotonicClock.seconds()
        var isSaid = false
        while true {
            do {
                return try await existing.imported(as: options.ensemble.name ?? name)
            } catch let error as LauncherError {
                let isSilence =
                    error.code == .unreachable || error.description.contains("does not answer")
                guard existing.isLive, isSilence,
                    MonotonicClock.seconds() - begun < options.timeout
                else { throw error }
                if !isSaid { Program.note("\(error.description)\nWaiting until it answers") }
                isSaid = true
                MonotonicClock.sleep(milliseconds: 200)
            }
        }
    }

    /// The name of an ensemble that has none: the first source, without characters that names do not
    /// have.
    private var name: String {
        let first = sources.first?.split(separator: ",").first ?? "zookeeper"
        let letters = first.map { character in
            SpecParser.isName("a\(character)") ? character : "-"
        }
        return String(letters.drop { $0 == "-" || $0 == "." })
    }

    private func hosts() -> TakeoverHosts {
        var settings = SSHSettings()
        settings.options = sshOptions
        return TakeoverHosts(
            settings, program: Program.path, image: image, acceptsJobs: acceptsJobs)
    }

    private func means(_ hosts: TakeoverHosts?) throws -> ExternalRoll.Means {
        if let hosts { return .services(hosts) }
        if let command { return .command(command) }
        guard Program.isAttended || isOnlyPlanned else {
            throw LauncherError(
                .misused,
                "add --services, and aviary replaces each server itself. Or name the command that "
                    + "replaces one server: --switch 'ssh \"$AVIARY_HOST\" "
                    + "/usr/local/bin/replace-zookeeper \"$AVIARY_PRODUCT\"'. Or run this in a "
                    + "terminal without both, and replace each server when aviary names it")
        }
        return .person
    }

    /// The command that continues.
    private var again: String {
        var words = ["aviary takeover"] + sources.map { ShellWord.quoted($0) }
        if back { words.append("--back") }
        if services { words.append("--services") }
        for option in sshOptions { words += ["--ssh-option", ShellWord.quoted(option)] }
        if image != "aviary" { words += ["--image", ShellWord.quoted(image)] }
        if acceptsJobs { words.append("--accept-jobs") }
        if let command { words += ["--switch", ShellWord.quoted(command)] }
        return (words + options.repeated).joined(separator: " ")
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
