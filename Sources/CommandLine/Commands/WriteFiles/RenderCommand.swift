import ArgumentParser
import Manifests
import Messages
import ServerHosts
import Specs
import Storage
import SystemCalls

/// The subcommand `aviary render compose|kubernetes|systemd [SPEC]`.
struct RenderCommand: ParsableCommand {
    enum Form: String, ExpressibleByArgument, CaseIterable {
        case compose, kubernetes, systemd
    }

    static let configuration = CommandConfiguration(
        commandName: "render",
        abstract: "Write the files to run an ensemble with Docker Compose, Kubernetes or systemd.",
        discussion: """
            compose: a file for docker compose. kubernetes: manifests for kubectl. systemd: a unit \
            for each server, and a file with its secrets. The files work as they are, and you can \
            edit them. They go to standard output, unless --out names a directory.
            """)

    @Argument(help: "compose, kubernetes or systemd.")
    var form: Form

    @Argument(
        help: "The ensemble spec, a YAML file. Default: three servers.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @Option(name: .long, help: "The directory to write into; created if missing.")
    var out: String?

    @Option(
        name: .long,
        help: "The container image. Default: aviary; for Kubernetes with this program's version.")
    var image: String?

    @Option(name: .long, help: "The path of the program on the hosts (systemd).")
    var binary = "/usr/local/bin/aviary"

    @Option(
        name: .long, help: "Has no effect: the pods record how their ensemble began.")
    var first: Int?

    @Option(
        name: .long,
        help: "File with the administrator's user:password. Default: the first pod makes one.",
        completion: .file())
    var credential: String?

    func validate() throws {
        if let first, !(1...255).contains(first) {
            throw ValidationError("--first is a number of servers, 1 to 255")
        }
        guard binary.hasPrefix("/") else {
            throw ValidationError("--binary is the absolute path of the program on the hosts")
        }
    }

    func run() throws {
        try Program.run {
            let read = try spec.map { try SpecFile.readToStart($0) }
            let wanted = read ?? EnsembleSpec.local(name: "zookeeper", count: 3)
            var rest = wanted
            if form == .compose { rest.backup = nil }
            if let refusal = rest.refusalOfOtherTools {
                throw LauncherError(
                    .wrong,
                    refusal
                        + (form == .compose
                            ? ". With 'runtime: docker', the launcher starts the containers" : ""))
            }
            if form == .compose, let note = ComposeFile.note(on: wanted) { Program.note(note) }
            var options = RenderOptions(
                authentication: try credential.flatMap { try ChangeOptions.authentication(in: $0) })
            // Without a tag, each start of a pod would ask a registry for the newest image.
            options.image =
                image
                ?? (form == .kubernetes
                    ? "aviary:\(AviaryCommand.configuration.version)" : "aviary")
            options.binary = binary
            if form == .systemd, let out, FileStatus(out) != nil {
                options.secret = try SystemdUnits.secret(of: wanted, in: out) ?? options.secret
            }

            let files =
                switch form {
                case .compose: [try ComposeFile.render(wanted, options)]
                case .kubernetes: [try KubernetesManifests.render(wanted, options)]
                case .systemd: try SystemdUnits.render(wanted, options)
                }
            guard let out else {
                return Program.show(files.map(\.text).joined(separator: "\n"))
            }
            let fileSystem = POSIXFileSystem()
            let directory = Files.absolute(out)
            try fileSystem.makeDirectory(directory)
            for file in files {
                let path = "\(directory)/\(file.name)"
                try LauncherFile.write(file.text, asked: path)
                Program.showAndGoOn(path)
            }
        }
    }
}
