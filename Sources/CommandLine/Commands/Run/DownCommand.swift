import ArgumentParser
import Backups
import Ensembles
import Messages
import Supervision

/// The subcommand `aviary down [--purge]`.
struct DownCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop an ensemble and keep its data.",
        discussion:
            "--purge deletes its folder and all data in it, without a question unless you add --ask."
    )

    @Argument(
        help: "The ensemble, as with --ensemble.", completion: .shellCommand("aviary ls --names"))
    var name: String?

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Delete the data, too.")
    var purge = false

    @Flag(name: .long, help: "With --purge: ask for the name of the ensemble first.")
    var ask = false

    func run() throws {
        try Program.run {
            var found = try ensemble.find(name)
            if purge, let file = name ?? ensemble.name, file != found.folder.name {
                try SpecFile.requireName(file, unless: false)
                try SpecFile.refuseOtherProject(
                    of: found.folder, than: file,
                    anyway: Remedy(.down, ["--ensemble", found.folder.name, "--purge"]))
            }
            if purge, ask { try confirm(found.folder.name) }
            let interruption = Interruption()
            found.announceLoss(found.servers.map(\.server.id))
            try found.folder.store.update { $0.interruptRepair() }
            var left: [String] = []
            var chosen: (own: [String], former: [String]) = ([], [])
            let stopped = try found.exclusively(for: "down") { found in
                // Only now: a refused command must not leave the servers without it.
                SupervisorProcess.stop(found.folder)
                if found.spec.runtime == .process { chosen = found.chosenDirectories }
                let stopped = try found.stopShowingProgress(nil, interruption, purging: purge)
                BackupKeeper(found.folder, binary: Program.path).stop()
                found.dismantle()
                if purge { left = try found.purge() }
                return stopped
            }
            let name = found.folder.name
            output.show(
                .fields([
                    "ensemble": .string(name), "stopped": .list(stopped.map { .integer($0) }),
                    "purged": .bool(purge),
                ]),
                stopped.isEmpty && !purge
                    ? "\(name) was already stopped"
                    : "\(name) is down"
                        + (!purge ? "" : left.isEmpty ? ", and its data is gone" : ", and purged"))
            if !purge { Program.note("To start it again: \(run: .up, "--ensemble", name)") }
            for line in left { Program.note(line) }
            let service = SupervisorService(found.folder, binary: Program.path)
            if purge, (try? service.uninstall()) == nil {
                Program.note(
                    "Its service is left. As root, type: systemctl disable \(service.name)")
            }
            if purge { noteOutside(chosen, left: found.chosenDirectories.own) }
        }
    }

    private func confirm(_ name: String) throws {
        Program.noteWithoutNewline("This deletes all data of \(name). To continue, type its name: ")
        guard readLine() == name else {
            throw LauncherError("that is not the name \(name), so nothing was stopped or deleted")
        }
    }

    /// Reports which data outside the ensemble's folder was deleted, and which was kept.
    private func noteOutside(_ before: (own: [String], former: [String]), left: [String]) {
        let gone = before.own.filter { !left.contains($0) }
        if !gone.isEmpty {
            Program.note("Its data in \(gone.joined(separator: " and ")) was deleted, too.")
        }
        for directory in before.former {
            Program.note("The data of a removed server stays in \(directory).")
        }
    }
}

extension ManagedEnsemble {
    /// Stops servers.
    ///
    /// After Ctrl-C it throws at once; the servers still end by themselves.
    func stopShowingProgress(_ ids: [Int]?, _ interruption: Interruption, purging: Bool = false)
        throws -> [Int]
    {
        var progress = Progress()
        defer { progress.finish() }
        let stopped = try stop(ids, purging: purging) { left in
            progress.update("stopping, \(left) still running")
            return !interruption.hasCome
        }
        progress.finish()
        if interruption.hasCome {
            throw LauncherError(
                .interrupted,
                "interrupted while stopping; '\(run: .status)' shows which servers run")
        }
        return stopped
    }
}
