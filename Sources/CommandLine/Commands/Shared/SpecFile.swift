import Configuration
import Ensembles
import Formats
import Messages
import Specs
import Storage
import Synchronization
import SystemCalls

/// Reads the spec file of a command, and reports all its mistakes at once.
enum SpecFile {
    private static let sizeMax = 2 << 20
    /// The warnings that this run has shown; a command may read a file several times.
    private static let shown = Mutex<Set<String>>([])

    static var warningCount: Int { shown.withLock(\.count) }

    /// Returns the spec in the file at `path`.
    ///
    /// The ensemble has the name of the file, unless the spec sets another one.
    static func read(_ path: String) throws -> EnsembleSpec {
        let text = FileText.decode(try bytes(path))
        let file = path.split(separator: "/").last.map(String.init) ?? path
        let name = isNameless(path) ? nil : file.split(separator: ".").first.map(String.init)
        let (spec, problems) = SpecParser.parse(
            text, file: path, defaultName: name ?? "local", folders: SpecFolders(of: path))
        for line in problems.map({ $0.rendered(file: path, source: text) })
        where shown.withLock({ $0.insert(line).inserted }) {
            Program.note(line)
        }
        let errors = problems.filter { $0.severity == .error }
        guard errors.isEmpty, let spec else {
            let count =
                errors.count > SpecProblem.countMax
                ? "many mistakes" : errors.count.counted("mistake")
            throw LauncherError(
                .wrong,
                "\(count) in \(path); "
                    ++ "'\(run: .schema)' prints the format of a spec")
        }
        return spec
    }

    /// Returns a spec whose servers are about to start.
    static func readToStart(_ path: String) throws -> EnsembleSpec {
        let spec = try read(path)
        try spec.requireUsableSessions()
        return spec
    }

    /// Whether the path gives no name: the number that a shell gives to a pipe is none.
    private static func isNameless(_ path: String) -> Bool {
        path == "-"
            || NamedFile.isPassing(path)
                && path.split(separator: "/").last.flatMap { Int($0) } != nil
    }

    /// Throws if neither a pipe nor its spec has a name, unless only `local` can be meant.
    static func requireName(_ path: String, unless isOnlyLocal: Bool) throws(LauncherError) {
        guard isNameless(path), !isOnlyLocal, !namesEnsemble(path) else { return }
        throw LauncherError(
            .misused, "a spec from a pipe must name its ensemble. Write 'ensemble: NAME' into it")
    }

    /// Remembers the file as the ensemble's spec, unless another project has it and the user has not
    /// named the ensemble.
    static func remember(_ path: String, in folder: EnsembleFolder, isNamed: Bool) throws {
        guard
            try isNamed
                || folder.state.specOfOtherProject(than: path).flatMap({ FileStatus($0) })
                    == nil
        else { return }
        try folder.store.update { $0.rememberSpecFile(path) }
    }

    /// Whether the spec has the key `ensemble`, so that the name is its author's choice.
    static func namesEnsemble(_ path: String) -> Bool {
        SpecParser.namesEnsemble(FileText.decode((try? bytes(path)) ?? []))
    }

    /// Checks the ensemble that only a spec names, and says if it comes from a file of another project.
    static func checkName(_ name: String, of path: String, in home: EnsembleHome) throws {
        try requireName(path, unless: home.names.allSatisfy { $0 == name })
        let folder = home.folder(name)
        guard let other = try folder.state.specOfOtherProject(than: path) else { return }
        Program.note("\(path) means the ensemble \(folder.name), which has the spec \(other)")
    }

    /// Throws if the ensemble comes from a file of another project, and that file still exists.
    ///
    /// `anyway` is the command for a user who means that ensemble.
    static func refuseOtherProject(of folder: EnsembleFolder, than path: String, anyway: Remedy)
        throws
    {
        guard let other = try folder.state.specOfOtherProject(than: path), FileStatus(other) != nil
        else {
            return
        }
        throw LauncherError(
            "the ensemble \(folder.name) belongs to another project, \(other). Nothing was changed. "
                ++ "For an ensemble of its own, write 'ensemble: NAME' into \(path), with a new name. "
                ++ "If you mean \(folder.name): \(anyway)")
    }

    private static func bytes(_ path: String) throws -> [UInt8] {
        let found: [UInt8]?
        do throws(StorageError) {
            found = try NamedFile.read(path, sizeMax: sizeMax)
        } catch  where error.code == .refused {
            throw LauncherError(.wrong, "\(path) \(error.message), the limit for a spec")
        } catch {
            throw LauncherError(
                .wrong,
                "the spec \(path) \(error.message). It must be a YAML file that you may read. Look at "
                    + "it: ls -ld \(ShellWord.quoted(path))")
        }
        guard let found else {
            let isName = SpecParser.isName(path) && !path.contains(".")
            throw LauncherError(
                .wrong,
                "there is no file \(path). "
                    ++ (isName ? "To name an ensemble: --ensemble \(path). " : "")
                    ++ "To start three servers without a file: \(run: .up). To see the format "
                    ++ "of a spec: \(run: .schema)")
        }
        return found
    }
}
