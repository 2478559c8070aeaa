import ArgumentParser
import Configuration
import Ensembles
import Messages
import ServerHosts
import Storage
import SystemCalls

/// The subcommand `aviary generate SPEC --out DIR`.
struct GenerateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "generate",
        abstract: "Write zoo.cfg, the dynamic file and myid of every server of a spec.",
        discussion: """
            Apache ZooKeeper can start from these files unchanged. With Aviary, the first start needs \
            all voters, so that servers with lost disks never begin a second history. Each folder also gets \
            the file aviary.secret, by which the servers know each other; an existing one stays.
            """)

    @Argument(help: "The ensemble spec, a YAML file.", completion: .file(extensions: ["yaml"]))
    var spec: String

    @OptionGroup var output: OutputOptions

    @Option(name: .long, help: "The directory to write into; created if missing.")
    var out: String

    func run() throws {
        try Program.run {
            // As with 'aviary up': if all servers are on this machine, they listen on loopback
            // only.
            let read = try SpecFile.readToStart(spec).closedByDefault()
            if let refusal = read.refusalOfOtherTools { throw LauncherError(.wrong, refusal) }
            let folders = read.servers.map {
                ServerFolder.generated($0, of: read, in: Files.absolute(out))
            }
            for folder in folders { try folder.write(in: POSIXFileSystem()) }
            let found = try folders.map { try $0.secret() }
            let secret = found.compactMap(\.self).first ?? SecretFile.random()
            for (folder, own) in zip(folders, found) where own == nil {
                try folder.write(secret: secret)
            }
            let paths = folders.map(\.configurationPath)
            output.show(
                .fields(["ensemble": .string(read.name), "files": .list(paths.map { .string($0) })]
                ), paths.joined(separator: "\n"))
        }
    }
}
