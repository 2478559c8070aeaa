import ArgumentParser
import Certificates
import Ensembles
import Formats
import Specs
import SystemCalls

/// The subcommand `aviary tls client NAME`.
struct TLSClientCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "client", abstract: "Give an application its key and certificate.",
        discussion: "The same command renews them. ACLs name the application as x509:CN=NAME.")

    @Argument(help: "The name of the application.")
    var name: String

    @Option(
        name: .long, help: "The folder for the files. Default: NAME-tls.", completion: .directory)
    var out: String?

    @Option(
        name: .long, help: "The life of the certificate. Default: 365d.",
        transform: TLSClientCommand.seconds)
    var lifetime = TLSSpec.usualLifetime

    @Flag(name: .long, help: "Take an application that is gone off the list. This revokes nothing.")
    var forget = false

    @OptionGroup var options: TLSCommand.Options

    @Sendable static func seconds(_ text: String) throws -> Int {
        let seconds = Int((DurationText.milliseconds(text, bareUnit: nil) ?? 0) / 1000)
        guard (1...TLSSpec.lifetimes.upperBound).contains(seconds) else {
            throw ValidationError("it is a duration from 1s to 3650d, such as 90d, not \(text)")
        }
        return seconds
    }

    func validate() throws {
        guard SpecParser.isName(name), name.count <= 64 else {
            throw ValidationError(
                "the name has at most 64 letters, digits, '.', '_' and '-': \(name)")
        }
    }

    func run() throws {
        try Program.run {
            let found = try options.find()
            let keeper = CertificateKeeper(found.folder)
            guard !forget else {
                try keeper.forget(client: name)
                return options.output.show(
                    .fields(["name": .string(name)]),
                    "aviary no longer warns about \(name). Its certificate stays valid until it expires"
                )
            }
            let folder = Files.absolute(out ?? name + "-tls")
            let issued = try keeper.issue(client: name, lifetime: Int64(lifetime), to: folder)
            show(folder, found.spec.connectString, end: TLSCommand.time(issued.end))
            if found.spec.hasApplications,
                found.spec.applications?.all.contains(where: { $0.subjects.contains("CN=\(name)") })
                    != true
            {
                Program.note(
                    "The servers refuse \(name) until it is one of the applications in the spec.")
            }
        }
    }

    private func show(_ folder: String, _ connect: String, end: String) {
        func quoted(_ file: String) -> String { JSONValue.string("\(folder)/\(file)").text }
        let java = ClientBundle.javaSettings(folder: folder).map {
            ShellWord.quoted("-D\($0.key)=\($0.value)")
        }
        options.output.show(
            .fields([
                "name": .string(name), "acl": .string("x509:CN=\(name)"), "folder": .string(folder),
                "expires": .string(end), "connect": .string(connect),
            ]),
            """
            The files of \(name) are in \(folder). They expire at \(end).
            ACLs name it as x509:CN=\(name)

            kazoo:
              KazooClient("\(connect)", use_ssl=True,
                          ca=\(quoted("ca.pem")),
                          certfile=\(quoted("client.pem")),
                          keyfile=\(quoted("client.pem")))

            Java (the same settings are in client.properties):
              \(java.joined(separator: " \\\n  "))
            """)
    }
}
