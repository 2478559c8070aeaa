import ArgumentParser
import Ensembles
import Faults
import Formats
import Messages
import Specs

/// The subcommand `aviary down [--purge]`.
struct DownCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop an ensemble and keep its data.",
        discussion: """
            --purge removes the ensemble with all its data, without a question unless you add --ask. \
            The files are kept for \(PurgedEnsemble.days) days, and 'aviary purged' brings them back. \
            With --no-undo, and in 'aviary test', they are deleted at once.
            """)

    @Argument(
        help: "The ensemble, as with --ensemble.", completion: .shellCommand("aviary ls --names"))
    var name: String?

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Remove the ensemble and its data, too.")
    var purge = false

    @Flag(name: .long, help: "With --purge: delete the files at once.")
    var noUndo = false

    @Flag(name: .long, help: "With --purge: ask for the name of the ensemble first.")
    var ask = false

    func validate() throws {
        if noUndo, !purge { throw ValidationError("--no-undo needs --purge") }
    }

    func run() throws {
        try Program.run {
            if purge, try isPurgedAlready() { return }
            let found = try ensemble.find(name)
            if purge, let file = name ?? ensemble.name, file != found.folder.name {
                try SpecFile.requireName(file, unless: false)
                try SpecFile.refuseOtherProject(
                    of: found.folder, than: file,
                    anyway: Remedy(.down, ["--ensemble", found.folder.name, "--purge"]))
            }
            let own = found.folder.name
            if purge, ask { try confirm(own) }
            let keeps = !noUndo && !TemporaryEnsemble.owns(found.folder)
            let files: Shutdown.Files = !purge ? .stay : keeps ? .setAside(expires: true) : .deleted
            report(try Shutdown(found, files: files), of: own)
            // After a purge without a name, the next one must not fall to another ensemble.
            if name ?? ensemble.name != nil { ensemble.place.home.forgetLostCurrent() }
        }
    }

    /// Shows the result if the ensemble is gone as this command asks.
    private func isPurgedAlready() throws -> Bool {
        let home = ensemble.place.home
        try home.checkReadable()
        var own = name ?? ensemble.name
        if let file = own, !home.names.contains(file), EnsembleTarget.isSource(file) {
            guard let spec = try? SpecFile.read(file), spec.runtime != .external else {
                return false
            }
            own = spec.name
            if !home.names.contains(spec.name) {
                try Adoption(home.folder(spec.name)).requireKnown(
                    spec, file: ShellWord.quoted(file))
            }
        }
        if own == nil, let last = home.lostCurrent, let other = home.names.first {
            throw LauncherError(
                .misused,
                "the current ensemble, \(last), is purged already. To purge another one, name it: "
                    ++ "\(run: .down, other, "--purge")")
        }
        guard own.map(home.names.contains) == false || home.names.isEmpty,
            ensemble.ownServer == nil
        else { return false }
        try home.checkOthers(own)
        let kept = PurgedEnsemble.all(in: home.path).last { own == nil || $0.folder.name == own }
        guard (kept == nil) == noUndo else { return false }
        own = own ?? kept?.folder.name
        output.show(
            .fields([
                "ensemble": JSONValue(own), "stopped": .list([]), "purged": .bool(true),
                "kept": kept?.json ?? .null,
            ]), "\(home.path) has no ensemble\(own.map { " " + $0 } ?? ""): nothing to purge")
        if let kept { Program.note("Its files " ++ kept.account(in: ensemble.place)) }
        return true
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
        Program.note("Its files " ++ kept.account(in: ensemble.place))
    }

    private func confirm(_ name: String) throws {
        Program.noteWithoutNewline(
            "This removes \(name) with its data. To continue, type its name: ")
        guard readLine() == name else {
            throw LauncherError("that is not the name \(name), so nothing was stopped or deleted")
        }
    }
}

extension ManagedEnsemble {
    /// Stops servers.
    ///
    /// After Ctrl-C it throws at once; the servers still end by themselves.
    func stopShowingProgress(
        _ ids: [Int]?, _ interruption: Interruption, restarting: Bool = false, purging: Bool = false
    )
        throws -> [Int]
    {
        var progress = Progress()
        defer { progress.finish() }
        let stopped = try stop(ids, restarting: restarting, purging: purging) { left in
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
