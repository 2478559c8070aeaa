import ArgumentParser
import Backups
import EnsemblePlan
import Ensembles
import Formats
import Messages
import Reconciler
import Runtimes
import ServerHosts
import SpecImport
import Specs
import Supervision
import SystemCalls
import Takeover

/// The subcommand `aviary adopt HOST:PORT,… --ensemble NAME [--back]`.
struct AdoptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Let the launcher run the servers of a takeover, by ssh, and back.",
        discussion: """
            One server after the other restarts under the launcher, with its data, id, ports, user and \
            settings. Then the command writes their spec: add TLS, a backup or servers there, and apply \
            it. After an interruption, the same again continues.
            """)

    @Argument(help: "HOST:PORT,HOST:PORT of the servers.")
    var servers: String?

    @Flag(name: .long, help: "Start the servers as before the adoption.")
    var back = false

    @Flag(name: .customLong("plan"), help: "Show the steps, and change nothing.")
    var isOnlyPlanned = false

    @Option(name: .long, help: "The file for the spec. Default: NAME.yaml.", completion: .file())
    var out: String?

    @Option(
        name: .customLong("ssh-option"), parsing: .unconditionalSingleValue,
        help: "An option for ssh, as after 'ssh -o', such as User=root.")
    var sshOptions: [String] = []

    @Flag(name: .long, help: "Become root on the hosts by sudo.")
    var sudo = false

    @OptionGroup var options: ChangeOptions

    private var home: EnsembleHome { options.ensemble.place.home }

    func validate() throws {
        try options.ensemble.requireName()
        guard back || options.ensemble.name != nil else {
            throw ValidationError("give the ensemble a name: --ensemble NAME")
        }
    }

    func run() async throws {
        try await Program.run {
            let folder = try options.ensemble.name.map(home.folder) ?? options.find()
            let name = folder.name
            let file = out ?? name + ".yaml"
            if !isOnlyPlanned, back ? EnsembleAdoption.isReturned(folder) : isAdopted(folder) {
                return options.output.show(
                    .fields(["ensemble": .string(name), "steps": .integer(0)]),
                    back
                        ? "The launcher has given \(name) back already: nothing to change"
                        : "The launcher runs \(name) already: nothing to change")
            }
            let adoption = try await prepare(folder)
            let text = adoption.spec.yaml
            let isFree = try [nil, text].contains(LauncherFile.text(file))
            guard isFree || back || EnsembleAdoption.isOpen(folder) else {
                throw LauncherError(
                    .wrong, "\(file) exists. Name another file for the spec: --out FILE")
            }
            let roll = try adoption.roll(seconds: options.timeout, resume: again(name))
            for note in adoption.notes { Program.note(note) }
            // An interrupted run can have left too few servers for a plan.
            if isOnlyPlanned || !EnsembleAdoption.isOpen(folder) { try await check(roll) }
            if isOnlyPlanned { return }
            if back {
                try stopSupervisor(of: folder)
            } else if isFree {
                try LauncherFile.write(text, asked: Files.absolute(file))
            }
            let end =
                back ? "The servers of \(name) start as before" : "The launcher runs \(name) now"
            try await options.apply(
                { try applier(roll, $0) }, name: name, afterSteps: { _ in try adoption.complete() },
                done: { "\($0.probe.summary)\n\(end): \($0.effort)." },
                interrupted: { "interrupted between two servers. To continue: \(again(name))" })
            guard !back else { return }
            try SpecFile.remember(file, in: folder, isNamed: true)
            Upkeep(folder).noteNewRecord()
            try Upkeep(folder).adjustSupervisor()
            Program.note(
                "To change \(name), edit \(file), and type: \(run: .apply, ShellWord.quoted(file))"
                    as Message)
        }
    }

    /// Whether the launcher's ensemble of this name has all named servers.
    private func isAdopted(_ folder: EnsembleFolder) -> Bool {
        guard !EnsembleAdoption.isOpen(folder), let own = try? folder.state.spec, let servers
        else { return false }
        return Set(servers.split(separator: ",")).isSubset(
            of: own.connectString.split(separator: ","))
    }

    private func prepare(_ folder: EnsembleFolder) async throws -> EnsembleAdoption {
        if EnsembleAdoption.isOpen(folder) {
            return try EnsembleAdoption(folder, isBack: back, in: home)
        }
        if back {
            try Upkeep(home.find(folder.name)).catchUp()
            return try EnsembleAdoption(folder, isBack: true, in: home)
        }
        guard FileStatus(folder.path) == nil else {
            throw LauncherError(
                .wrong,
                "the launcher has an ensemble \(folder.name) already: \(run: .status, "--ensemble", folder.name). For other servers, choose another name"
                    as Message)
        }
        guard let servers else {
            throw LauncherError(.misused, "name the servers: HOST:PORT,HOST:PORT")
        }
        var ssh = SSHSettings()
        ssh.options = sshOptions
        ssh.sudo = sudo
        let running = try await ExistingServers(
            sources: [servers], credential: options.credential, areAddresses: true
        ).imported(as: folder.name)
        return try EnsembleAdoption(
            of: running.spec, ssh: ssh, authentication: options.authentication(), in: home)
    }

    private func applier(_ roll: ExternalRoll, _ settings: ChangeSettings) throws -> ChangeApplier {
        var settings = settings
        settings.isOutageAccepted = options.acceptOutage
        settings.specFile = roll.spec.connectString
        return try ChangeApplier(roll, authentication: options.authentication(), settings)
    }

    /// Throws at an obstacle; with --plan, it shows the steps.
    private func check(_ roll: ExternalRoll) async throws {
        let name = roll.spec.name
        guard let plan = try await applier(roll, ChangeSettings()).plan() else {
            throw LauncherError(
                .unreachable,
                "\(name) has no leader. Type: \(run: .doctor, roll.spec.connectString)" as Message)
        }
        guard isOnlyPlanned || plan.obstacle != nil else { return }
        options.output.show(plan.json(ensemble: name), plan.text(ensemble: name))
        if plan.obstacle != nil { throw ExitCode(ExitStatus.failed.rawValue) }
        if !plan.entries.isEmpty { throw ExitCode(ExitStatus.planHasChanges.rawValue) }
    }

    private func stopSupervisor(of folder: EnsembleFolder) throws {
        guard !folder.store.isGone else { return }
        // A refused command must not leave the servers without it.
        try ChangeLock.holding(folder, for: "adopt") {
            try SupervisorService(folder, binary: Program.path).uninstall()
            SupervisorProcess.stop(folder)
            BackupKeeper(folder, binary: Program.path).stop()
        }
    }

    private func again(_ name: String) -> Remedy {
        var words = (servers.map { [ShellWord.quoted($0)] } ?? []) + ["--ensemble", name]
        if back { words.append("--back") }
        if sudo { words.append("--sudo") }
        if let out { words += ["--out", ShellWord.quoted(out)] }
        for option in sshOptions { words += ["--ssh-option", ShellWord.quoted(option)] }
        return Remedy(.adopt, words + options.repeated)
    }
}
