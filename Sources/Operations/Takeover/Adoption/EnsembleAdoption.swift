// The launcher's side of `aviary adopt`. `AdoptedServer` is the other side.

import AviaryRecords
import EnsemblePlan
package import Ensembles
package import Messages
package import Runtimes
import ServerHosts
import ServerProbes
import SpecImport
package import Specs
import Storage
import SystemCalls

/// Moves running servers, one after the other, from their own starts to the launcher, or back.
///
/// Meanwhile the ensemble's folder is where no other command finds it: those would take the servers that
/// the launcher does not run for stopped ones.
package final class EnsembleAdoption: ServerRestarter {
    package let spec: EnsembleSpec
    /// The folder of the adopted ensemble.
    package let folder: EnsembleFolder
    /// What the operator should know before the first step.
    package private(set) var notes: [Message] = []
    private let home: EnsembleHome
    private let isBack: Bool
    private let credential: OperatorCredential?
    private var lock: ChangeLock?

    private var hidden: EnsembleFolder { Self.hidden(folder) }
    private var servers: [ServerFolder] { ServerFolder.all(of: spec, in: hidden.path) }

    private static func hidden(_ folder: EnsembleFolder) -> EnsembleFolder {
        EnsembleFolder(folder.name, home: folder.home + "/.adopting")
    }

    /// Whether an adoption or its way back was interrupted.
    package static func isOpen(_ folder: EnsembleFolder) -> Bool { !hidden(folder).store.isGone }

    /// Prepares the adoption of the servers in `running`, and changes nothing.
    package init(
        of running: EnsembleSpec, ssh: SSHSettings, authentication: String?, in home: EnsembleHome
    ) throws {
        var reached = running
        reached.runtime = .ssh
        reached.ssh = ssh
        self.home = home
        folder = home.folder(running.name)
        isBack = false
        credential = authentication.map(OperatorCredential.init)
        let all = ServerFolder.all(of: reached, in: Self.hidden(folder).path)
        let formers = try Self.look(at: all)
        if let used = try all.first(where: { try $0.fileSystem.exists($0.ensemblePath) }) {
            throw LauncherError(
                "\(used.server.host) has \(used.ensemblePath) already. Go on at the machine that has begun, or choose another name"
            )
        }
        let adopted = try AdoptedSpec(formers, name: running.name, ssh: ssh)
        guard adopted.digests.subtracting([credential?.digest ?? ""]).isEmpty else {
            throw LauncherError(
                .wrong,
                "the servers have a superDigest, and the launcher keeps that administrator. Name a file with its user:password: "
                    + "--credential FILE. If the password is lost, remove that setting first")
        }
        spec = adopted.spec
        notes = adopted.notes + Self.notes(on: formers, of: spec)
    }

    /// Prepares the way back, or the rest of an interrupted run.
    package init(_ folder: EnsembleFolder, isBack: Bool, in home: EnsembleHome) throws {
        let state = try (Self.isOpen(folder) ? Self.hidden(folder) : folder).state
        self.folder = folder
        self.isBack = isBack
        self.home = home
        spec = try state.requireSpec()
        credential = state.credential
        guard !Self.isOpen(folder) else { return }
        guard spec.runtime == .ssh, case let own = try servers.filter(Self.hasRecord), !own.isEmpty
        else {
            throw LauncherError("\(folder.name) has no server that the launcher has adopted")
        }
        var obstacles = Set(spec.servers.map(\.id)).subtracting(own.map(\.server.id)).sorted().map {
            "server \($0) has joined"
        }
        if state.wanted != nil { obstacles.append("a change is not complete") }
        if obstacles.isEmpty {
            obstacles = try AdoptedSpec(Self.look(at: own), name: spec.name, ssh: spec.ssh)
                .obstacles(toReturnFrom: spec)
        }
        guard obstacles.isEmpty else {
            throw LauncherError(
                "the servers go back to their former zoo.cfg, but \(folder.name) has changed since: \(obstacles.joined(separator: ", ")). Nothing was changed. "
                    ++ "Undo that in the spec, and type: \(run: .apply, state.specFile ?? "SPEC"). A key of config can also go into those files"
            )
        }
        notes = [
            "Each server starts from its former zoo.cfg again. The supervisor, the backup and the launcher's secret end."
        ]
    }

    private static func notes(on formers: [Int: FormerServer], of spec: EnsembleSpec) -> [Message] {
        var notes = ServerNotes()
        for server in spec.servers {
            guard let former = formers[server.id] else { continue }
            var texts = [
                "the data stays in \(server.dataDir ?? "")"
                    + (former.user.map { ", and the user is still \($0)" } ?? ""),
                "the spec replaces \(former.path) and the -D options. It turns on reconfig, ruok, mntr and conf",
                former.unit.map {
                    "\($0) stays active for the units that need it, but starts nothing. Its limits and variables no longer count"
                }
                    ?? "the launcher starts the process from now on. Remove any script of yours that does",
            ]
            if server.dataDir?.hasPrefix("/tmp/") == true {
                texts.append("warning: most hosts empty /tmp at each boot")
            }
            notes.add(texts, about: server.id)
        }
        return notes.lines.map { Message($0) }
    }

    // MARK: The hosts

    private static func hasRecord(_ files: ServerFolder) throws -> Bool {
        try files.fileSystem.exists(AdoptedServer.recordPath(files.ensemblePath, files.server.id))
    }

    @discardableResult
    private static func ask(_ command: String, _ files: ServerFolder) throws(LauncherError)
        -> HostMessage
    {
        let server = files.server
        let words = [
            command, files.ensemblePath, "\(server.id)", files.clientHost, "\(server.ports.client)",
        ]
        do throws(StorageError) {
            // A unit can give its server minutes to end.
            return try (files.host as? SSHHost)?.ask(words, seconds: 400) ?? HostMessage(words: [])
        } catch {
            throw LauncherError(
                files.host.problem == nil ? .failed : .unreachable,
                "server \(server.id) on \(server.host): \(error.message)")
        }
    }

    private static func look(at all: [ServerFolder]) throws -> [Int: FormerServer] {
        all.connect()
        return Dictionary(
            uniqueKeysWithValues: try all.map {
                ($0.server.id, try FormerServer(ask("adopt-look", $0)))
            })
    }

    private func isDone(_ files: ServerFolder) throws -> Bool {
        try isBack ? !Self.hasRecord(files) : files.host.look(files) != nil
    }

    // MARK: The roll

    /// Returns the roll of the servers that are left.
    package func roll(seconds: Double, resume: Remedy) throws -> ExternalRoll {
        let roll = try ExternalRoll(spec, by: self, seconds: seconds, home: home) { _ in resume }
        roll.handsOver = false
        servers.connect()
        for files in servers where files.host.problem == nil {
            roll.learn(of: files.server.id, isDone: try isDone(files), outdated: nil)
        }
        return roll
    }

    /// Takes the folder, and completes the moves of an interrupted run.
    package func begin(_ roll: ExternalRoll) throws {
        try LauncherFile.makeDirectory(hidden.home, in: POSIXFileSystem())
        if isBack, !Self.isOpen(folder) {
            try ChangeLock.holding(folder, for: "adopt") {
                guard try folder.state.spec == spec else {
                    throw LauncherError(
                        "another command has changed \(folder.name). Type the same again")
                }
                // The servers would keep the secret, and nothing would manage it any more.
                let ensemble = try ManagedEnsemble(folder)
                guard ensemble.state.secret != nil, !ensemble.hasOwnSecretFile else { return }
                var rotation = try SecretRotation(folder) { _ in }
                try rotation.changeServersSecret(isOff: true).awaitSecretOff()
            }
            try Files.move(folder.path, to: hidden.path)
        } else if !Self.isOpen(folder) {
            try hidden.store.update {
                $0.credential = credential
                $0.begin(spec, startsAll: true)
                $0.hasBegun = true
                // The next `apply` makes one. Until then, an interrupted adoption can turn round without a trace.
                $0.secret = nil
            }
        }
        lock = try ChangeLock(hidden)
        let summaries = ProbeAddress.summaries(servers.map(\.clientPlace))
        let hasLeader = summaries.contains { $0.mode == "leader" }
        for (files, summary) in zip(servers, summaries) where files.host.problem == nil {
            let isOut =
                hasLeader
                ? summary.mode == nil : summary.version == nil && ServerProcess(files).pid == nil
            if isOut, try Self.hasRecord(files), try !isDone(files) { try move(files, roll) }
            roll.learn(of: files.server.id, isDone: try isDone(files), outdated: nil)
        }
    }

    package func restart(_ turn: RollTurn) throws {
        for files in servers where files.server.id == turn.member.id.number {
            try move(files, turn.roll)
        }
    }

    private func move(_ files: ServerFolder, _ roll: ExternalRoll) throws {
        do { try isBack ? giveBack(files) : take(files) } catch {
            throw LauncherError(
                LauncherError(describing: error).message
                    ++ ". Nothing more is changed. To go on: \(roll.resume). To turn round, "
                    ++ "\(isBack ? "leave out" : "add") --back")
        }
    }

    private func take(_ files: ServerFolder) throws {
        var ensemble = try ManagedEnsemble(hidden)
        let id = files.server.id
        do {
            try Self.ask("adopt-leave", files)
            _ = try ensemble.start(id)
            guard ensemble.endedAtOnce([id]).isEmpty else {
                throw LauncherError(
                    files.account(of: "server \(id)")
                )
            }
        } catch {
            guard (try? giveBack(files)) != nil else { throw error }
            throw LauncherError(describing: error).adding(". It runs as before")
        }
    }

    private func giveBack(_ files: ServerFolder) throws {
        try ManagedEnsemble(hidden).stop([files.server.id])
        files.host.dismantle([files])
        try Self.ask("adopt-return", files)
    }

    /// Shows the folder to all commands; after the way back, it moves the launcher's files out of their sight.
    package func complete() throws {
        lock.take()?.release()
        guard isBack else { return try Files.move(hidden.path, to: folder.path) }
        let name = "\(folder.name).\(WallClock.milliseconds())"
        for files in servers where try files.fileSystem.exists(files.ensemblePath) {
            let aside = (spec.ssh ?? SSHSettings()).directory + "/.returned"
            try LauncherFile.makeDirectory(aside, in: files.fileSystem)
            try SetAside.move(files.ensemblePath, into: aside, as: name, in: files.fileSystem)
        }
        try LauncherFile.makeDirectory(folder.home + "/.returned", in: POSIXFileSystem())
        try SetAside.move(
            hidden.path, into: folder.home + "/.returned", as: name, in: POSIXFileSystem())
    }

    /// Whether the ensemble was given back, and the launcher has none of its name now.
    package static func isReturned(_ folder: EnsembleFolder) -> Bool {
        let names = (try? POSIXFileSystem().list(folder.home + "/.returned")) ?? []
        return FileStatus(folder.path) == nil && !isOpen(folder)
            && names.contains {
                $0.prefix(upTo: $0.lastIndex(of: ".") ?? $0.endIndex) == folder.name
            }
    }
}
