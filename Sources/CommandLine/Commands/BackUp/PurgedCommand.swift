import ArgumentParser
import Ensembles
import Formats
import Messages
import Supervision
import SystemCalls

/// The subcommand `aviary purged [ID --undo | ID --delete]`.
struct PurgedCommand: AsyncParsableCommand {
    enum Action: EnumerableFlag {
        case undo, delete

        static func help(for value: Action) -> ArgumentHelp? {
            switch value {
            case .undo: "Bring the ensemble back, and start it if it ran."
            case .delete: "Delete its files now."
            }
        }
    }

    static let configuration = CommandConfiguration(
        commandName: "purged", abstract: "List, bring back or delete purged ensembles.",
        discussion: """
            'aviary down --purge' keeps the files for \(PurgedEnsemble.days) days. If a newer ensemble \
            has the same name, --undo stops that one, and keeps its files until you delete them.
            """)

    @Argument(help: "The id that 'aviary down --purge' has printed. Default: list all.")
    var id: String?

    @Flag var action: Action?

    @OptionGroup var place: HomeOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if action != nil, id == nil {
            throw ValidationError(
                "name the id of a purged ensemble; '\(Remedy(.purged).command())' lists them")
        }
        if action != nil, output.json { throw ValidationError("--json is only for the list") }
    }

    func run() async throws {
        var returned: PurgedEnsemble?
        try Program.run {
            try place.home.checkReadable()
            let all = PurgedEnsemble.all(in: place.home.path).filter { id == nil || $0.id == id }
            if let id, all.isEmpty {
                if action == .delete, isDeleted(id) {
                    return Program.show(
                        "\(place.home.path) has no files of \(id): nothing to delete")
                }
                if action == .undo, let found = PurgedEnsemble.returned(id, in: place.home) {
                    returned = found
                    return Program.showAndGoOn("The files of \(found.folder.name) are back already")
                }
                throw LauncherError(
                    .unreachable,
                    "there is no purged ensemble \(id) in \(place.home.path). To list them: "
                        ++ "\(Remedy(.purged, place.words))")
            }
            guard let action, let chosen = all.first else { return list(all) }
            guard action == .undo else {
                try chosen.delete(at: WallClock.milliseconds())
                return Program.show("The files of \(chosen.id) are deleted")
            }
            try undo(chosen)
            returned = chosen
        }
        guard let returned, returned.canBeUndone else { return }
        try await resume(returned)
        returned.finishReturn()
    }

    /// Whether this is the id of an ensemble of which no purged files are left.
    private func isDeleted(_ id: String) -> Bool {
        guard let name = id.wholeMatch(of: /(.+)-\d{8}-\d{6}(-\d+)?/)?.1 else { return false }
        return !PurgedEnsemble.all(in: place.home.path).contains { $0.folder.name == name }
    }

    private func list(_ all: [PurgedEnsemble]) {
        if output.json {
            return Program.show(JSONValue.fields(["purged": .list(all.map(\.json))]).text)
        }
        if all.isEmpty { Program.note("there is no purged ensemble in \(place.home.path)") }
        for each in all {
            Program.show(Program.text("\(each.id): its files \(each.account(in: place))"))
        }
    }

    private func undo(_ chosen: PurgedEnsemble) throws {
        let name = chosen.folder.name
        let left = try chosen.undo { newer in
            // The operator has not asked for the end of this one, so its files do not expire.
            let end = try Shutdown(newer, files: .setAside(expires: false))
            for line in end.left + end.notes { Program.note(line) }
            guard let kept = end.kept else { return }
            Program.note("The newer \(name) is down, and its files " ++ kept.account(in: place))
        }
        for line in left { Program.note(line) }
        Program.showAndGoOn("The files of \(name) are back")
    }

    /// Starts what ran before the purge.
    private func resume(_ returned: PurgedEnsemble) async throws {
        let folder = returned.folder
        // Servers can serve although the start has failed for one of them.
        defer {
            let service = SupervisorService(folder, binary: Program.path)
            do { if returned.terms.hadService { try service.install() } } catch {
                Program.note(
                    "The service of its supervisor is not back: "
                        ++ LauncherError(describing: error).message)
            }
        }
        guard returned.terms.wasRunning else {
            let start = Remedy(.up, ["--ensemble", folder.name, "--detach"] + place.words)
            return Program.note("It was stopped. To start it: \(start)" as Message)
        }
        try await UpCommand.parse(["--detach"] + folder.options).run()
    }
}

extension PurgedEnsemble {
    var json: JSONValue {
        .fields([
            "id": .string(id), "ensemble": .string(folder.name),
            "purgedMs": .integer(Int(terms.purgedMs)),
            "expiresMs": terms.expiresMs.map { .integer(Int($0)) } ?? .null,
            "canBeUndone": .bool(canBeUndone), "folders": .list(folders.map { .string($0) }),
        ])
    }

    /// Returns what follows "its files": for how long and where they stay, and the two commands.
    func account(in place: HomeOptions) -> Message {
        let end = terms.expiresMs.map { TLSCommand.time($0 / 1000) } ?? "you delete them"
        let undo = Remedy(.purged, [id, "--undo"] + place.words)
        let delete = Remedy(.purged, [id, "--delete"] + place.words)
        return Message((["are kept until \(end), in:"] + folders).joined(separator: "\n  "))
            ++ (canBeUndone ? "\nTo bring everything back: \(undo)" : "")
            ++ "\nTo free the space now: \(delete)"
    }
}
