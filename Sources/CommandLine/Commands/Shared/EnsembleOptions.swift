import ArgumentParser
import Ensembles
import Formats
import Messages
import Specs
import Storage

/// The folder of all ensembles on this machine.
struct HomeOptions: ParsableArguments {
    @Option(
        name: .customLong("dir"),
        help: "The folder of all ensembles, instead of $AVIARY_HOME.", completion: .directory)
    var directory: String?

    var home: EnsembleHome { EnsembleHome(directory) }

    func validate() throws {
        if directory == "" { throw ValidationError("--dir needs the folder of all ensembles") }
    }
}

/// The ensemble that a command is about.
struct EnsembleOptions: ParsableArguments {
    @Option(
        name: [.customShort("e"), .customLong("ensemble")],
        help: "The ensemble. Default: the current one ('aviary use NAME'), or the only one.",
        completion: .shellCommand("aviary ls --names"))
    var name: String?

    @OptionGroup var place: HomeOptions

    func validate() throws {
        if let name, !SpecParser.isName(name) {
            throw ValidationError(
                "an ensemble's name has letters, digits, '.', '_' and '-' only: \(name)")
        }
    }

    /// Returns the named ensemble, else the current one, else the only one.
    ///
    /// `word` is a name that was typed without an option: 'aviary down orders'.
    func find(_ word: String? = nil, namedIn file: String? = nil) throws -> ManagedEnsemble {
        if let word, let name, word != name {
            throw LauncherError(.misused, "name one ensemble, not both \(word) and \(name)")
        }
        let folder = try place.home.find(word ?? name, namedIn: file)
        CommandHints.concern(folder.name, in: place.home)
        guard let spec = try folder.load() else {
            throw LauncherError(
                .unreachable,
                "the ensemble \(folder.name) no longer exists in \(folder.path). "
                    ++ "'\(run: .ls)' lists all ensembles")
        }
        return try ManagedEnsemble(spec, in: folder, binary: Program.path)
    }
}

extension HomeOptions {
    /// Whether a word that may be a file or an ensemble names an ensemble.
    func isEnsemble(_ word: String) -> Bool {
        // A folder with this name is not a spec.
        let file = (try? AtomicFile.read(word, in: POSIXFileSystem(), sizeMax: 1)) ?? nil
        return file == nil && home.names.contains(word)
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
