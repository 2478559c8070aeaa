import Configuration
import EnsembleDoctor
import Ensembles
import Formats
import Messages
import Reconciler
import Runtimes
import Specs
import Storage
import SystemCalls

/// The desired state of a change, from a spec, a plan file, or an interrupted change.
struct DesiredStateSource {
    private enum Ensemble {
        case local(EnsembleFolder)
        /// Servers that aviary does not start.
        ///
        /// `authentication` is the administrator's `user:password`.
        case external(authentication: String?, spec: String, credential: String?)
    }

    private let ensemble: Ensemble
    let wanted: EnsembleSpec
    /// The configuration version that the plan file was made for; nil without a plan file.
    private(set) var madeFor: Int64?
    /// Members that aviary did not start and that may leave; nil if the spec names all that stay.
    var unrecordedLeaving: [Int]? = []
    /// Whether the change may shut out clients that connect without TLS.
    var dropsPlainClients = false
    /// Whether the ACLs that no application needs are undone.
    private(set) var undoesACLs = false
    /// The file that the user has named.
    private var typedPath: String?
    /// The change lock, held until the change is complete.
    private(set) var lock: ChangeLock?
    private var recordedSpecFile: String?
    /// The spec file to remember after the change, for an ensemble of this machine.
    private var specFile: String?
    /// The servers that the spec file leaves on other hosts than it names.
    private(set) var displacements: [Displacement] = []
    /// The ids of the servers that the change adds.
    private var newIDs: [Int] = []
    /// Whether the user has named the ensemble, too.
    private var isNamed = false
    /// Whether this continues an interrupted change, which may have changed the clients' addresses.
    private(set) var isContinued = false
    /// The command that restores what the change costs; shown after the change.
    var wayBack: Message?
    /// The edits that need no step, because only the supervisor uses them.
    private(set) var edits: [SpecDifference] = []

    /// Creates the desired state of an ensemble of this machine.
    init(_ wanted: EnsembleSpec, in folder: EnsembleFolder, holding lock: ChangeLock? = nil) throws
    {
        self.init(.local(folder), wanted)
        self.lock = lock
        let state = try folder.state
        recordedSpecFile = state.specFile
        if let record = state.spec {
            edits = SpecDifference.between(record, record.supervised(like: wanted))
            newIDs = wanted.servers.map(\.id).filter { id in
                !record.servers.contains { $0.id == id }
            }
        }
        self.isContinued = state.wanted != nil
    }

    /// Takes the interrupted change, or else the record.
    private init(continuing folder: EnsembleFolder, holding lock: ChangeLock?) throws {
        var desired = try DesiredState(folder)
        // An earlier release has kept the id of a server that moves.
        try desired.replaceMovedServers()
        try self.init(desired.spec, in: folder, holding: lock)
        displacements = try folder.state.displacements
    }

    private init(_ ensemble: Ensemble, _ wanted: EnsembleSpec) {
        self.ensemble = ensemble
        self.wanted = wanted
    }

    /// Reads the desired state from the file at `path`, or from the interrupted change.
    ///
    /// If `isExclusive`, it takes the change lock: no other process can change anything before the
    /// last step.
    init(
        _ path: String?, _ options: ChangeOptions, isExclusive: Bool = false,
        undoesACLs: Bool = false
    ) throws {
        try self.init(
            reading: path, options, isExclusive: isExclusive, applications: undoesACLs ? .off : nil)
        self.undoesACLs = undoesACLs
        typedPath = path
        if undoesACLs, !isLocal {
            throw LauncherError(
                .misused, "--undo-acls is for servers that the launcher or the chart starts")
        }
    }

    /// `applications` count for a spec without that key.
    private init(
        reading path: String?, _ options: ChangeOptions, isExclusive: Bool,
        applications: Applications?
    ) throws {
        func lock(_ folder: EnsembleFolder) throws -> ChangeLock? {
            try Upkeep(folder).catchUp()
            return isExclusive ? try ChangeLock(folder) : nil
        }
        guard let path else {
            let folder = try options.find()
            try options.refuseCredential(for: folder)
            let lock = try lock(folder)
            try self.init(continuing: folder, holding: lock)
            return
        }
        let home = options.ensemble.place.home
        if let file = try Self.plan(at: path) {
            if let name = options.ensemble.name, name != file.ensemble {
                throw LauncherError(
                    .misused,
                    "\(path) is a plan for ensemble \(file.ensemble), not for \(name). "
                        ++ "Make a new one: "
                        ++ "'\(run: .plan, "SPEC", "--ensemble", name, "--out", "FILE")'")
            }
            let folder = try home.find(file.ensemble)
            CommandHints.concern(folder.name, in: home)
            let lock = try lock(folder)
            try file.check(in: folder)
            try self.init(file.wanted, in: folder, holding: lock)
            madeFor = file.madeFor
            unrecordedLeaving = nil
            return
        }
        var spec = try SpecFile.read(path)
        try spec.requireUsableSessions(isTried: true)
        spec.applications = spec.applications ?? applications
        switch spec.runtime {
        case .external:
            self.init(
                .external(
                    authentication: try options.authentication(), spec: path,
                    credential: options.credential), spec)
        case .process, .docker, .ssh:
            if options.ensemble.name == nil {
                try SpecFile.checkName(spec.name, of: path, in: home)
            }
            let folder = try home.find(options.ensemble.name ?? spec.name, of: spec, at: path)
            CommandHints.concern(folder.name, in: home)
            try options.refuseCredential(for: folder)
            // After a change, 'apply' says more.
            if !isExclusive { Doctor.noteBackupFolder(of: spec) }
            if isExclusive { try SharedRecord(folder).correctLogin(from: spec) }
            let lock = try lock(folder)
            if isExclusive {
                try AddressChange(of: folder, to: spec)?.requireOldAddresses(or: [
                    ShellWord.quoted(path)
                ])
            }
            var desired = try DesiredState(folder)
            for text in spec.corrections(of: desired.spec) { Program.note("warning: \(text)") }
            try desired.adopt(spec)
            desired.noteAdoption(of: path)
            if isExclusive { desired.noteCarriedAlong(folder) }
            try self.init(desired.spec, in: folder, holding: lock)
            unrecordedLeaving = nil
            specFile = NamedFile.isPassing(path) ? nil : Files.absolute(path)
            isNamed = options.ensemble.name != nil
            (wayBack, displacements) = (desired.cost.wayBack, desired.displacements)
        }
    }

    /// Returns the saved plan at `path`, or nil for any other file: the spec's reader reports its mistakes.
    private static func plan(at path: String) throws -> ChangePlanFile? {
        let bytes = try? NamedFile.read(path, sizeMax: 2 << 20)
        guard let text = (bytes ?? nil).map({ FileText.decode($0) }),
            ChangePlanFile.isPlanFile(text)
        else { return nil }
        guard let file = ChangePlanFile(text) else {
            throw LauncherError(
                .wrong,
                "\(path) is a damaged plan; '\(run: .plan, "SPEC", "--out", path)' "
                    ++ "writes a new one")
        }
        return file
    }

    /// Returns the applier that carries out the change.
    func applier(_ settings: ChangeSettings) throws -> ChangeApplier {
        var settings = settings
        settings.dropsPlainClients = dropsPlainClients
        switch ensemble {
        case .local(let folder):
            settings.specFile = spec ?? "SPEC"
            settings.hasEdits =
                try folder.state.spec.map { !SpecDifference.between($0, wanted).isEmpty } ?? false
            return try ChangeApplier(
                .hosted(folder, binary: Program.path, lock: lock), to: wanted, settings)
        case .external(let authentication, let path, _):
            settings.specFile = path
            return try ChangeApplier(
                .external(authentication: authentication, roll: nil), to: wanted, settings)
        }
    }

    /// The name of the ensemble.
    var name: String {
        switch ensemble {
        case .local(let folder): folder.name
        case .external: wanted.name
        }
    }

    /// The spec file that describes the ensemble, if one is known.
    var spec: String? {
        switch ensemble {
        case .local: specFile ?? recordedSpecFile
        case .external(_, let path, _): path
        }
    }

    /// Whether the ensemble has a folder on this machine.
    var isLocal: Bool {
        if case .local = ensemble { return true }
        return false
    }

    /// Deletes the record of a change that was interrupted after its last step.
    func finish() throws {
        if case .local(let folder) = ensemble { try ManagedEnsemble(folder).finishChange(wanted) }
    }

    /// The words after `apply` for the same change with an undo.
    var undoWords: [String] { [typedPath.map(ShellWord.quoted), "--undo-acls"].compactMap(\.self) }

    /// The command that continues an interrupted change.
    var resume: Message {
        switch ensemble {
        case .local where undoesACLs: "\(Remedy(.apply, undoWords))"
        case .local(let folder): "\(run: .apply, "--ensemble", folder.name)"
        case .external(_, let spec, let credential):
            "\(Remedy(.apply, [spec] + (credential.map { ["--credential", $0] } ?? [])))"
        }
    }

    /// A sentence on how to give up the change; empty if the launcher keeps no record of it.
    var abandonment: Message {
        isLocal ? ". To give the change up: '\(run: .apply, "--ensemble", name, "--abandon")'" : ""
    }

    /// The client addresses of the servers on record.
    var clients: [String] {
        switch ensemble {
        case .local(let folder):
            ((try? folder.state.spec) ?? wanted).connectString.split(separator: ",")
                .map(String.init).sorted()
        // Only the servers know which part of the spec is in force already.
        case .external: []
        }
    }

    /// Warns if the change takes away every address that clients know.
    func noteLostAddresses() {
        noteMovedServers()
        let before = clients
        let after = wanted.connectString
        guard !before.isEmpty,
            !after.split(separator: ",").contains(where: { before.contains(String($0)) })
        else { return }
        Program.note(
            "After this change no server is left at \(before.joined(separator: ",")). Clients that "
                + "know only these addresses lose their sessions. They need \(after).")
    }

    /// Names the way back from new addresses, which a spec without these keys would keep.
    private func noteMovedServers() {
        guard case .local(let folder) = ensemble, let record = try? folder.state.spec else {
            return
        }
        let moved = record.servers.compactMap { old -> String? in
            guard let new = wanted.servers.first(where: { $0.id == old.id }) else { return nil }
            var keys =
                old.ports.client == new.ports.client ? [] : ["client port \(old.ports.client)"]
            let listen = old.listen ?? record.listen ?? "0.0.0.0"
            if ![listen, "0.0.0.0"].contains(new.listen ?? wanted.listen ?? listen) {
                keys.append("listen \(listen)")
            }
            return keys.isEmpty ? nil : "server \(old.id) has \(keys.joined(separator: " and "))"
        }
        guard !moved.isEmpty else { return }
        Program.note(
            "To go back later, apply a spec that names the present values: \(moved.joined(separator: ", "))."
        )
    }

    /// Remembers the spec file after the change, or warns that the remembered one is out of date.
    func noteSpecFile() {
        guard case .local(let folder) = ensemble else { return }
        if let specFile {
            do { try SpecFile.remember(specFile, in: folder, isNamed: isNamed) } catch {
                Program.note(
                    "warning: aviary cannot record that \(specFile) is the spec of \(folder.name): "
                        ++ LauncherError(describing: error).message)
            }
        } else if let note = try? folder.state.specStanding?.note(
            ensemble: folder.name, newIDs: newIDs)
        {
            Program.note(note)
        }
    }

    /// The result if there is nothing to do, although servers are not where the file says.
    var displacedSummary: String? {
        guard !displacements.isEmpty else { return nil }
        return "\(name): no changes, but the spec has the wrong host for "
            + displacements.count.counted("server")
    }

    /// The advice if there is no leader.
    var remedy: Message {
        switch ensemble {
        case .local(let folder):
            (try? folder.state)?.lostAddress?.message
                ?? ("'\(run: .status)' shows which servers are missing, and "
                    ++ "'\(run: .up, "--ensemble", folder.name)' starts them")
        case .external(_, let spec, _):
            "start a majority of its servers, and check the client addresses in the spec "
                ++ "(host, clientHost, and the port client); '\(run: .status, spec)' shows which "
                ++ "answer"
        }
    }
}

extension ChangeOptions {
    /// Returns `user:password` from the file that --credential names.
    func authentication() throws -> String? {
        try credential.map { try ChangeOptions.authentication(in: $0) }
    }

    /// Returns `user:password` from the first line of a file.
    static func authentication(in path: String) throws -> String { try CredentialFile.read(path) }
}

extension Doctor {
    /// Warns if the backup of a spec cannot write its folder.
    static func noteBackupFolder(of spec: EnsembleSpec) {
        for finding in backupFolder(of: spec) { Program.note(finding.warning) }
    }
}

extension DesiredState {
    /// Says what the user must know about the adopted spec.
    fileprivate func noteAdoption(of path: String) {
        for note in notes { Program.note(note) }
        // Only the steps of a change name servers by ids that the file does not have.
        if hasEdits, let text = SpecStanding.text(standIns, in: path) { Program.note(text + ".") }
        noteCost()
        if let key = spec.keyThatLocksLauncherOut {
            Program.note(
                "With \(key), the servers refuse aviary's own login. Then aviary cannot add, "
                    + "remove or replace servers, move the leader, or check a roll with its "
                    + "test client, until you apply a spec without that key.")
        }
    }
}

extension ChangePlanFile {
    /// Throws if the plan would bring back a removed server or application.
    fileprivate func check(in folder: EnsembleFolder) throws {
        try DesiredState(folder).check(wanted)
        guard try ![applications, wanted.applications].contains(folder.state.spec?.applications)
        else {
            return
        }
        throw LauncherError(
            "the applications have changed since the plan. Make a new one: \(run: .plan, "SPEC", "--out", "FILE")"
        )
    }
}
