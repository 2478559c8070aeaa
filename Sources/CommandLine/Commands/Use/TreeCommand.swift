import ArgumentParser
import AviaryRecords
import Formats
import Messages
import SystemCalls
import TreeFiles

/// The subcommand `aviary tree export|import|diff`.
struct TreeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tree", abstract: "Whole subtrees as files, with their ACLs.",
        subcommands: [TreeExportCommand.self, TreeImportCommand.self, TreeDiffCommand.self])
}

/// The subcommand `aviary tree export PATH DIR`.
struct TreeExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write a znode and all znodes below it as files.",
        discussion: """
            A znode without children is a file with its data, any other one is a directory. Another \
            export into the same directory replaces its files, so git can show what has changed. \
            Ephemeral znodes are left out.
            """)

    @Argument(help: "The znode, such as /app.")
    var path: String

    @Argument(
        help: "The directory: a new one, or one of an earlier export.", completion: .directory)
    var directory: String

    @OptionGroup var client: ClientOptions
    @OptionGroup var output: OutputOptions

    func validate() throws { _ = try ClientOptions.path(path) }

    func run() async throws {
        try await client.perform { session, chroot in
            let requests = ZnodeRequests(session, chroot: chroot)
            let result = try await TreeExport(Path(path), through: requests)
                .write(to: Files.absolute(directory))
            let left =
                result.ephemerals == 0
                ? "" : "; left out \(result.ephemerals) ephemeral, which end with their sessions"
            let count = result.znodes == 1 ? "1 znode is" : "\(result.znodes) znodes are"
            output.show(
                .fields([
                    "path": .string(path), "directory": .string(directory),
                    "znodes": .integer(result.znodes), "ephemerals": .integer(result.ephemerals),
                ]), "\(path): \(count) in \(directory)\(left)")
        }
    }
}

/// The directory and the znode that `import` and `diff` are about.
struct TreeOptions: ParsableArguments {
    @Argument(
        help: "The directory of an export, or one that you have made.", completion: .directory)
    var directory: String

    @Argument(help: "The znode that gets its files, such as /app.")
    var path: String

    @Option(name: .long, help: "The most data in a znode, if the servers have another limit.")
    var maxBytes = 1_048_000

    @OptionGroup var client: ClientOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        _ = try ClientOptions.path(path)
        guard (1...(1 << 29)).contains(maxBytes) else {
            throw ValidationError("--max-bytes is a number of bytes, 1 to \(1 << 29)")
        }
    }

    /// Compares the directory with the ensemble, and shows each difference.
    func run(_ mode: TreeImport.Mode) async throws -> TreeImport.Result {
        var result = TreeImport.Result()
        try await client.perform { session, chroot in
            let requests = ZnodeRequests(session, chroot: chroot)
            let work = TreeImport(try folder(mode), to: Path(path), through: requests, mode)
            var hasChanged = false
            do {
                result = try await work.run { change in
                    let text = output.json ? change.json.text : change.text
                    hasChanged = mode != .compare
                    // An import must not end halfway because a reader has seen enough.
                    if mode == .compare { Program.show(text) } else { Program.showAndGoOn(text) }
                }
                if mode != .compare {
                    _ = try await requests.raise(result.counters, note: Program.note)
                }
            } catch  where hasChanged {
                throw Unfinished(state: "\(path) is partly imported", cause: error)
            }
        }
        return result
    }

    /// Returns the directory if all its files can be znodes.
    private func folder(_ mode: TreeImport.Mode) throws -> TreeFolder {
        let folder = TreeFolder(Files.absolute(directory), dataBytesMax: maxBytes)
        guard try folder.check() > 1 || mode != .mirror else {
            throw LauncherError(
                .misused,
                "\(directory) has no znodes, and --delete would delete all of \(path). For that, type "
                    ++ "'\(run: .cli, "deleteall", path)'")
        }
        return folder
    }
}

/// The subcommand `aviary tree import DIR PATH`.
struct TreeImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Make znodes equal to the files of a directory.",
        discussion: """
            The subcommand diff shows beforehand what an import changes. It can be interrupted: the \
            same command does the rest. All files are checked before the first change.
            """)

    @OptionGroup var tree: TreeOptions

    @Flag(name: .long, help: "Also delete znodes that have no file.")
    var delete = false

    func run() async throws {
        let result = try await tree.run(delete ? .mirror : .write)
        let extras =
            result.extras == 0
            ? "" : "; \(result.extras) more have no file, and --delete would delete them"
        Program.note("\(tree.path): \(result.changes.counted("change"))\(extras)")
        if result.changes > 0 { Program.note(ZnodeRequests.noteOnNewStats) }
    }
}

/// The subcommand `aviary tree diff DIR PATH`.
struct TreeDiffCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show how the files of a directory differ from znodes.",
        discussion: """
            Each line is a change that an import with --delete would make: + creates a znode, - \
            deletes one, ~ replaces its data or its ACL. The exit code is 2 if there is any.
            """)

    @OptionGroup var tree: TreeOptions

    func run() async throws {
        guard try await tree.run(.compare).changes > 0 else { return }
        throw ExitCode(ExitStatus.planHasChanges.rawValue)
    }
}
