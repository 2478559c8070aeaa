import ArgumentParser
import Ensembles
import Faults
import Formats
import Messages

/// The subcommand `aviary down [--purge]`.
struct DownCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop an ensemble and keep its data.",
        discussion: """
            --purge deletes its folder and all data in it, without a question unless you add --ask. If \
            you do not type the name of the ensemble, 'aviary purged' can undo that for \
            \(PurgedEnsemble.days) days, except for 'local' and in 'aviary test'.
            """)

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
            let found = try ensemble.find(name)
            if purge, let file = name ?? ensemble.name, file != found.folder.name {
                try SpecFile.requireName(file, unless: false)
                try SpecFile.refuseOtherProject(
                    of: found.folder, than: file,
                    anyway: Remedy(.down, ["--ensemble", found.folder.name, "--purge"]))
            }
            let own = found.folder.name
            if purge, ask { try confirm(own) }
            let keeps = PurgedEnsemble.keepsFiles(
                of: own, typed: ask ? own : name ?? ensemble.name,
                isOfTest: TemporaryEnsemble.owns(found.folder))
            let files: Shutdown.Files = !purge ? .stay : keeps ? .setAside(expires: true) : .deleted
            report(try Shutdown(found, files: files), of: own)
        }
    }

    private func report(_ end: Shutdown, of name: String) {
        let isGone = end.left.isEmpty && end.kept == nil
        output.show(
            .fields([
                "ensemble": .string(name), "stopped": .list(end.stopped.map { .integer($0) }),
                "purged": .bool(purge), "kept": end.kept?.json ?? .null,
            ]),
            end.stopped.isEmpty && !purge
                ? "\(name) was already stopped"
                : "\(name) is down"
                    + (!purge ? "" : isGone ? ", and its data is gone" : ", and purged"))
        if !purge { Program.note("To start it again: \(run: .up, "--ensemble", name)") }
        for line in end.left + end.notes { Program.note(line) }
        guard let kept = end.kept else { return }
        Program.note(
            "You have not typed the name \(name), so its files " ++ kept.account(in: ensemble.place)
        )
    }

    private func confirm(_ name: String) throws {
        Program.noteWithoutNewline("This deletes all data of \(name). To continue, type its name: ")
        guard readLine() == name else {
            throw LauncherError("that is not the name \(name), so nothing was stopped or deleted")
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
