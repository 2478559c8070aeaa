import ArgumentParser
import Ensembles
import Formats
import Messages
import Specs

/// The folder of all ensembles on this machine.
struct HomeOptions: ParsableArguments {
    @Option(
        name: .customLong("dir"),
        help: "The folder of all ensembles, instead of $AVIARY_HOME.", completion: .directory)
    var directory: String?

    var home: EnsembleHome { EnsembleHome(directory) }

    /// The words by which a proposed command finds the same folder, wherever it is typed.
    var words: [String] { directory == nil ? [] : ["--dir", ShellWord.quoted(home.path)] }

    func validate() throws {
        if directory == "" { throw ValidationError("--dir needs the folder of all ensembles") }
    }
}

/// The ensemble that a command is about.
struct EnsembleOptions: ParsableArguments {
    @Option(
        name: [.customShort("e"), .customLong("ensemble")],
        help: """
            The ensemble: its name, its spec, HOST:PORT,... or a zoo.cfg. Default: the current one \
            ('aviary use NAME'), or the only one.
            """,
        completion: .shellCommand("aviary ls --names"))
    var name: String?

    @OptionGroup var place: HomeOptions

    func validate() throws {
        if let name, !EnsembleTarget.isSource(name) { try requireName() }
    }

    /// Refuses files and addresses, where the option gives a name to a new ensemble.
    func requireName() throws {
        if let name, !SpecParser.isName(name) {
            throw ValidationError(
                "an ensemble's name has letters, digits, '.', '_' and '-' only: \(name)")
        }
    }

    /// Decides which ensemble is meant; `word` was typed without an option: 'aviary down orders'.
    func target(_ word: String? = nil) throws -> EnsembleTarget {
        try EnsembleTarget(word, name: name, in: place.home)
    }

    /// The server of this container or package, if the command means its ensemble.
    var ownServer: ConfiguredServer? {
        guard name == nil, case .server(let own) = try? target() else { return nil }
        return own
    }

    /// Returns an ensemble that the launcher has started.
    func find(_ word: String? = nil) throws -> ManagedEnsemble {
        if let word, let name, word != name {
            throw LauncherError(.misused, "name one ensemble, not both \(word) and \(name)")
        }
        guard let name = word ?? name else {
            if let own = ConfiguredServer.own(in: place.home) { throw own.refusal }
            return try EnsembleTarget.named(nil, in: place.home).managed()
        }
        return try EnsembleTarget(name: name, in: place.home).managed()
    }
}

/// The form in which a command shows its result.
struct OutputOptions: ParsableArguments {
    @Flag(name: .long, help: "Print the result as JSON, for programs.")
    var json = false

    /// Prints the result on standard output, as JSON or as text.
    func show(_ value: JSONValue, _ text: String) {
        Program.show(json ? value.text : text)
    }

    /// Prints the result and returns even if standard output is closed, for commands that continue
    /// afterwards.
    func showAndGoOn(_ value: JSONValue, _ text: String) {
        Program.showAndGoOn(json ? value.text : text)
    }
}
