import ArgumentParser
import Messages
import ServerHosts
import SpecImport
import Specs
import SystemCalls

/// The subcommand `aviary import HOST:PORT,…|PATH…`.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract:
            "Make a spec from a running ensemble, or from zoo.cfg files; 'tree import' loads znodes.",
        discussion: """
            For a running ensemble, name the client port of at least one server. For files, name \
            the zoo.cfg of every server, directories that contain one zoo.cfg each, or the one \
            file that all servers share. The spec goes to standard output. Notes about settings \
            that a spec cannot express go to standard error.
            """)

    @Argument(
        help: "HOST:PORT,HOST:PORT of servers, or zoo.cfg files.", completion: .file())
    var sources: [String]

    @Option(name: .long, help: "The name of the ensemble in the spec.")
    var name = "imported"

    @Option(name: .long, help: "Write the spec to a file instead.", completion: .file())
    var out: String?

    @Option(
        name: .long,
        help: "File with user:password, if only some users may read the members.",
        completion: .file())
    var credential: String?

    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard SpecParser.isName(name) else {
            throw ValidationError(
                "an ensemble's name has letters, digits, '.', '_' and '-' only: \(name)")
        }
        guard !sources.isEmpty else {
            throw ValidationError("name a server as HOST:PORT, or a zoo.cfg")
        }
    }

    func run() async throws {
        try await Program.run {
            let existing = ExistingServers(sources: sources, credential: credential)
            let found = try await existing.imported(as: name)
            for note in found.notes { Program.note("aviary: " ++ note) }
            let text = output.json ? found.spec.json.text : found.spec.yaml
            guard let out else {
                Program.show(text.last == "\n" ? String(text.dropLast()) : text)
                return
            }
            try LauncherFile.write(
                text.last == "\n" ? text : text + "\n", asked: Files.absolute(out))
            Program.note(
                "wrote the spec of \(name) to \(out). To compare it with the servers: "
                    ++ "'\(run: .plan, out)'")
        }
    }
}
