import ArgumentParser
import Configuration
import EnsembleDoctor
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Supervision
import SystemCalls

/// The subcommand `aviary up [SPEC] [-n 3] [--detach]`.
struct UpCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "up",
        abstract: "Start an ensemble on this machine and wait until it is ready.",
        discussion: """
            Without a spec it starts three servers. In the foreground it shows their logs until \
            Ctrl-C, which stops all servers cleanly. The next 'aviary up' continues with the same \
            data and ports.
            """)

    @Argument(
        help: "The ensemble spec, a YAML file. Default: three servers.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @Option(
        name: [.customShort("n"), .customLong("servers")], parsing: .unconditional,
        help: "The number of servers.")
    var count: Int?

    @Option(
        name: .long, parsing: .unconditional,
        help: ArgumentHelp(
            "The first client port. Each further server uses the next port.",
            valueName: "port"))
    var port: Int?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The address to listen on: 0.0.0.0 for all machines, 127.0.0.1 for this one only.",
            valueName: "address"))
    var listen: String?

    @Flag(name: .shortAndLong, help: "Leave the servers running in the background.")
    var detach = false

    @Flag(
        name: .long, help: "Require TLS and client certificates, as with 'tls: auto' in the spec.")
    var secure = false

    @Flag(name: .long, help: "With --detach: leave a supervisor that restarts servers that die.")
    var supervise = false

    @Flag(
        name: .long, help: "Start a stopped ensemble, with all its disks, at the spec's addresses.")
    var newAddresses = false

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait until the ensemble is ready: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    func validate() throws {
        try ensemble.requireName()
        if let count, !(1...255).contains(count) {
            throw ValidationError("-n is the number of servers, 1 to 255")
        }
        if count != nil, spec != nil {
            throw ValidationError("the spec sets the number of servers: leave out -n")
        }
        if port != nil, spec != nil {
            throw ValidationError("the spec sets the ports: write 'ports: \(port ?? 0)' into it")
        }
        if let port, !Ports.bases.contains(port) {
            throw ValidationError(
                "--port is the first port, \(Ports.bases.lowerBound) to \(Ports.bases.upperBound)")
        }
        if let listen, HostName.listenAddress(listen) == nil {
            throw ValidationError(
                "--listen takes an address without a port, such as 0.0.0.0 or 127.0.0.1")
        }
        if output.json, !detach {
            throw ValidationError("--json needs --detach: without it, 'up' shows logs")
        }
    }

    func run() async throws {
        try await Program.run {
            let begun = MonotonicClock.seconds()
            let (interruption, wallBegun) = (Interruption(), WallClock.milliseconds())
            let wanted = try spec.map { try SpecFile.readToStart($0) }
            let folder = try folder(wanted)
            CommandHints.concern(folder.name, in: ensemble.place.home)
            try checkProject(of: folder)
            Upkeep(folder).settlePurges()
            if supervise || !detach { Upkeep(folder).allowSupervisor() }
            // Servers can serve although a host is lost, and then they need the supervisor most.
            defer { if detach, !interruption.hasCome { Upkeep(folder).noteOrAdjustSupervisor() } }
            let outdated = Upkeep(folder).backupProcess(outdatedBy: wanted)
            let stopped = (try? ManagedEnsemble(folder))?.stoppedIDs ?? []
            let (chosen, started) = try ChangeLock.beginning(folder, for: "up") {
                try start(wanted, in: folder)
            }
            try await Readiness(chosen, started, stopped: stopped, since: begun, isDetached: detach)
                .await(seconds: timeout, interruption, output)
            try Upkeep(folder).requireClosed()
            if let left = chosen.resumption?.left, !left.isEmpty {
                let words = spec ?? "--ensemble \(chosen.folder.name)"
                let text: Message =
                    "the running servers differ from the spec: \(left.text). To change "
                    ++ "them: '\(run: .apply, words)'"
                if left.contains(where: \.isAboutAccess) { throw LauncherError(text) }
                Program.note(text)
            }
            try requireListening(wanted, chosen)
            chosen.noteUnfinishedChange()
            for finding in Doctor.services(of: chosen) {
                Program.note("\(finding.text). To change that, \(finding.remedy)" as Message)
            }
            try makeCurrent(chosen.folder.name)
            CommandHints.concern(folder.name, in: ensemble.place.home)
            if detach {
                try Upkeep(folder).adjustSupervisor()
                try Upkeep(folder).requireBackup(since: wallBegun, outdated: outdated, interruption)
            } else {
                for note in Doctor.backupForecast(of: try ManagedEnsemble(folder)) {
                    Program.note(note)
                }
            }
            let isAlone =
                detach && SupervisorProcess(folder) == nil && chosen.supervisorElsewhere == nil
            if chosen.spec.hasOwnCA { TLSCommand.introduce(folder, isUnsupervised: isAlone) }
            if isAlone {
                let what =
                    chosen.spec.runtime == .process
                    ? "Nothing restarts a server that dies" : "No supervisor runs"
                Program.note("\(what). To change that: \(run: .up, "--detach", "--supervise")")
            }
            if detach { return }
            if started.isEmpty {
                Program.note("the servers were already running; Ctrl-C stops them, too")
            }
            try await ForegroundRun(ensemble: chosen).run(until: interruption)
        }
    }

    /// Throws if the servers accept other machines, although the spec or `--listen` excludes them.
    private func requireListening(_ wanted: EnsembleSpec?, _ chosen: ManagedEnsemble) throws {
        guard let address = listen.flatMap(HostName.listenAddress) ?? wanted?.listen,
            HostName.isLoopback(address), wanted?.servers.allSatisfy({ $0.listen == nil }) ?? true,
            chosen.spec.servers.contains(where: { chosen.spec.listenAddress(of: $0) != address })
        else { return }
        throw LauncherError(
            "\(chosen.folder.name) still listens at its old addresses. To close it, write 'listen: "
                ++ "\(address)' into its spec, and type: \(run: .apply, spec.map(ShellWord.quoted) ?? "SPEC")"
        )
    }

    /// Refuses a spec that means another project's ensemble only because both files have one name.
    private func checkProject(of folder: EnsembleFolder) throws {
        guard let spec, ensemble.name == nil else { return }
        if !SpecFile.namesEnsemble(spec) {
            let words = [ShellWord.quoted(spec), "--ensemble", folder.name]
            try SpecFile.refuseOtherProject(
                of: folder, than: spec, anyway: Remedy(.up, words + (detach ? ["--detach"] : [])))
        }
        try SpecFile.checkName(folder.name, of: spec, in: ensemble.place.home)
    }

    /// Makes the ensemble that was started last the current one.
    private func makeCurrent(_ name: String) throws {
        let home = ensemble.place.home
        home.forgetLostCurrent()
        guard home.names.count > 1, (try? home.find(nil).name) != name else { return }
        try home.use(name)
        CommandHints.concern(name, in: home)
        Program.note("\(name) is the current ensemble; to choose another: '\(run: .use, "NAME")'")
    }

    /// Starts the stopped servers, and reports what differs from the previous run.
    private func start(
        _ wanted: EnsembleSpec?, in folder: EnsembleFolder
    ) throws -> (ManagedEnsemble, started: [Int]) {
        try changeAddresses(wanted, in: folder)
        var chosen = try choose(wanted, in: folder)
        if let taken = chosen.resumption?.taken, !taken.isEmpty {
            Program.note("starting with the changes of the spec: \(taken.text)")
        }
        for text in chosen.resumption?.corrections ?? [] {
            Program.note(
                "warning: at the next '\(run: .apply, spec ?? "SPEC")', \(text)" as Message)
        }
        if let note = chosen.openRestoreNote { Program.note(note) }
        defer { Upkeep(folder).noteNewRecord() }
        let started = try chosen.start()
        try CertificateKeeper(folder) { Program.note($0) }.renew()
        if let spec { try SpecFile.remember(spec, in: folder, isNamed: ensemble.name != nil) }
        if chosen.spec.isOpenByDefault {
            let name = "--ensemble \(folder.name)"
            Program.note(
                "Every machine that reaches this one can connect to \(folder.name), as "
                    ++ "before. To allow only this one: \(run: .down, name) && "
                    ++ "\(run: .up, name, "--listen", "127.0.0.1")")
        } else if chosen.resumption == nil, chosen.spec.runtime == .process,
            chosen.spec.tlsStage != .required,
            !chosen.spec.config.contains(where: { $0.key == "clientPortAddress" }),
            let open = chosen.spec.servers.first(where: {
                !HostName.isLoopback($0.host) && chosen.spec.clientAddress(of: $0) == nil
            })
        {
            Program.note(
                "Every machine that reaches this one can connect to \(folder.name), because the spec "
                    + "names the host \(open.host). For this machine "
                    + "alone, write localhost")
        }
        for note in chosen.movedPorts { Program.note(note) }
        return (chosen, started)
    }

    private func changeAddresses(_ wanted: EnsembleSpec?, in folder: EnsembleFolder) throws {
        guard let named = try wanted ?? folder.state.spec,
            let change = try AddressChange(
                of: folder, to: listen.flatMap(HostName.listenAddress).map(named.listening) ?? named
            )
        else { return }
        if newAddresses { return try change.perform() }
        if let lost = change.replacedListenAddress {
            Program.note(
                "This machine no longer has the address \(lost), so the servers get the new one.")
            return try change.perform()
        }
        if let lost = try folder.state.lostAddress, change.keepsLostAddress {
            throw LauncherError(lost.message)
        }
        let words = (spec.map { [$0] } ?? []) + (listen.map { ["--listen", $0] } ?? [])
        try change.requireOldAddresses(or: words.map(ShellWord.quoted))
    }

    /// Returns the ensemble's folder, which may not exist yet.
    private func folder(_ wanted: EnsembleSpec?) throws -> EnsembleFolder {
        if let wanted, wanted.runtime == .external {
            throw LauncherError(
                .wrong,
                "This spec has runtime: external, so aviary does not start its servers. "
                    ++ "Write their files: "
                    ++ "\(run: .generate, spec.map(ShellWord.quoted) ?? "SPEC", "--out", "DIR"). "
                    ++ "Start each one: \(run: .server, "ZOO_CFG")")
        }
        let home = ensemble.place.home
        let name = try ensemble.name ?? wanted?.name ?? known(in: home) ?? "local"
        return home.folder(name)
    }

    /// Returns the ensemble of the spec, the existing one, or a new one of servers on this machine.
    private func choose(
        _ wanted: EnsembleSpec?, in folder: EnsembleFolder
    ) throws -> ManagedEnsemble {
        let name = folder.name
        let named = wanted ?? EnsembleSpec.local(name: name, count: count ?? 3, portBase: port)
        if try folder.state.spec == nil {
            if let problem = SpecVisit.problemOfHosts(named) {
                throw LauncherError(.wrong, problem)
            }
            try Adoption(folder).claimServers(for: named, file: spec.map(ShellWord.quoted))
        }
        let state = try folder.state
        let known = state.spec
        if let count, let known, known.servers.count != count {
            throw LauncherError(
                .misused,
                "ensemble \(name) has \(known.servers.count) servers, not \(count). To "
                    ++ "start them: '\(run: .up, "--ensemble", name)'. To change their number: "
                    ++ "'\(run: .scale, count)'. To start another ensemble: --ensemble NAME")
        }
        if let port, let known, known.portBase != port {
            throw LauncherError(
                .misused,
                "ensemble \(name) already has its ports: clients connect to "
                    ++ "\(known.connectString). Start another ensemble there: "
                    ++ "\(run: .up, "--ensemble", "NAME", "--port", port)")
        }
        var spec = wanted ?? known ?? named
        if secure { spec = try secured(spec, known, in: folder) }
        if let address = listen.flatMap(HostName.listenAddress) {
            spec = spec.listening(at: address)
        }
        // Only for the file that started this ensemble. A file of another project with the same
        // name is refused.
        if let known, state.specFile == self.spec.map(Files.absolute),
            let difference = state.servers(of: spec, differFrom: known)
        {
            Program.note(
                "\(difference) Starting the existing servers. To change them: "
                    ++ "\(run: .apply, self.spec.map(ShellWord.quoted) ?? "SPEC")")
            spec = listen.flatMap(HostName.listenAddress).map(known.listening) ?? known
            if secure { spec = try secured(spec, known, in: folder) }
        }
        if let known {
            let left: String?
            (spec, left) = state.startable(spec, known: known)
            if let left {
                Program.note(
                    "\(name) starts at its old addresses. To move it to \(left) while it "
                        ++ "runs: write 'listen: \(left)' into its spec, then run: "
                        ++ "\(run: .apply, self.spec.map(ShellWord.quoted) ?? "SPEC")")
            }
        } else {
            if let count, count % 2 == 0 { Program.note(EnsembleSpec.costOfEven(count)) }
            spec = spec.closedByDefault()
            if spec.serviceUser == nil,
                ServerFolder.all(of: spec, in: folder.path).allSatisfy(\.fitsServiceUser)
            {
                spec.serviceUser = true
            }
        }
        if supervise { spec.supervise = true }
        try (known.map(spec.naming) ?? spec).checkApplications()
        return try ManagedEnsemble(spec, in: folder, binary: Program.path)
    }

    /// Returns the spec with required TLS, and throws if this start cannot bring that about.
    private func secured(
        _ spec: EnsembleSpec, _ known: EnsembleSpec?, in folder: EnsembleFolder
    ) throws -> EnsembleSpec {
        if let known, known.tlsStage != .required,
            try !ManagedEnsemble(folder).runningAddresses().isEmpty
        {
            throw LauncherError(
                "\(folder.name) runs, and serves clients without TLS. To change that while it runs, write "
                    ++ "'tls: auto' into its spec (\(run: .spec) prints one), then type: "
                    ++ "\(run: .apply, "SPEC"). Or stop it first: \(run: .down)")
        }
        var spec = spec
        spec.tls =
            [spec, known].compactMap { $0?.tls }.first { $0.stage != .off } ?? TLSSpec(.auto)
        spec.tls?.stage = .required
        return spec
    }

    /// Returns the name of the ensemble to continue if none is named; nil if there is no ensemble.
    private func known(in home: EnsembleHome) throws -> String? {
        let names = home.names
        if names.isEmpty { return nil }
        // 'aviary up' without arguments creates 'local'. Without a current ensemble it also
        // continues 'local'.
        if home.current == nil, names.contains("local") { return "local" }
        return try home.find(nil).name
    }
}
