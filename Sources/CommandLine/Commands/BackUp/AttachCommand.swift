import ArgumentParser
import Configuration
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Storage
import Supervision
import SystemCalls

/// The subcommand `aviary attach SOURCE --key FILE`.
struct AttachCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attach", abstract: "Operate an existing ensemble from this machine.",
        discussion: """
            The hosts and the backup have the ensemble's record: its spec, its members, its CA and \
            the administrator's password. This command fetches the record, and changes no server.
            """)

    @Argument(
        help: "[USER@]HOST of any server, the spec, or the folder of a backup.", completion: .file()
    )
    var source: String

    @Option(name: .long, help: "The file with the recovery key.", completion: .file())
    var key: String?

    @Flag(name: .long, help: "If the key is lost: adopt the servers of the spec, without their CA.")
    var withoutKey = false

    @Flag(name: .long, help: "With USER@HOST: become root there by sudo.")
    var sudo = false

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        try ensemble.requireName()
        guard (key == nil) == withoutKey else {
            throw ValidationError(
                "name the recovery key with --key FILE; if it is lost, add --without-key")
        }
    }

    private var isBackup: Bool {
        (try? POSIXFileSystem().list(source)) != nil || source.hasSuffix(SharedRecord.fileName)
    }

    func run() throws {
        try Program.run {
            let home = ensemble.place.home
            let isFile =
                FileStatus(source) != nil || source == "-" || source.contains("/")
                || source.hasSuffix(".yaml")
            let spec = isFile && !isBackup ? try SpecFile.read(source) : nil
            let folder = try key.map { try attach(spec, key: $0) } ?? adopt(spec)
            if spec != nil { try folder.store.update { $0.rememberSpecFile(source) } }
            // A machine with the backup takes the place of the one that has kept it.
            if isBackup { Upkeep(folder).allowSupervisor() }
            CommandHints.concern(folder.name, in: home)
            let found = try EnsembleTarget.managed(folder).managed()
            output.show(
                .fields([
                    "ensemble": .string(folder.name), "connect": .string(found.spec.connectString),
                ]), "This machine operates \(folder.name) now: \(found.spec.connectString)")
            Upkeep(folder).noteNewRecord()
            // The doctor reports it if the backups of this machine have got no certificate.
            if found.state.authority != nil { try? CertificateKeeper(folder).prepare(nil) }
            for line in found.unreachable() { Program.note(line) }
            if let advice = advice(found) { Program.note(advice) }
        }
    }

    private func attach(_ spec: EnsembleSpec?, key file: String) throws -> EnsembleFolder {
        guard let bytes = try NamedFile.read(file, sizeMax: 1 << 16) else {
            throw LauncherError(.wrong, "there is no file with the name after --key")
        }
        let keys = RecoveryKey.all(in: FileText.decode(bytes))
        guard !keys.isEmpty else {
            throw LauncherError(.wrong, "\(file) has no whole key. A key begins with aviary-key-1:")
        }
        let attachment = Attachment(in: ensemble.place.home, keys: keys)
        if isBackup { return try attachment.attach(backup: Files.absolute(source)) }
        guard let spec else {
            var ssh = SSHSettings()
            ssh.sudo = sudo
            let parts = source.split(separator: "@").map(String.init)
            if parts.count > 1 { ssh.user = parts.dropLast().joined(separator: "@") }
            return try attachment.attach(hosts: [parts.last ?? ""], ssh, name: ensemble.name)
        }
        guard spec.runtime == .ssh else {
            throw LauncherError(
                .misused, "this spec has no other hosts. Name the folder of its backup")
        }
        let hosts = spec.servers.map(\.host) + (spec.repair?.spares.map(\.host) ?? [])
        return try attachment.attach(
            hosts: Set(hosts).sorted(), spec.ssh ?? SSHSettings(), name: ensemble.name ?? spec.name)
    }

    private func adopt(_ spec: EnsembleSpec?) throws -> EnsembleFolder {
        guard let spec, spec.runtime == .ssh else {
            throw LauncherError(.misused, "--without-key needs a spec with runtime: ssh")
        }
        let folder = ensemble.place.home.folder(ensemble.name ?? spec.name)
        try Adoption(folder).adopt(spec.closedByDefault())
        return folder
    }

    private func advice(_ found: ManagedEnsemble) -> Message? {
        if withoutKey {
            let password: Message =
                "For a new administrator's password, with a roll: \(run: .apply)"
            guard found.spec.hasOwnCA else { return password }
            return "The CA is lost. With a new one, each application needs a new certificate: "
                ++ "\(run: .tlsReplaceCA)\n" ++ password
        }
        if found.servers.allSatisfy({ $0.hasNoData && ServerProcess($0).pid == nil }) {
            let backup =
                isBackup && !source.hasSuffix(".json") ? ShellWord.quoted(source) : "BACKUP"
            return
                "No server has data. To restore it: \(run: .down) && \(run: .restore, backup) && "
                ++ "\(run: .up, "--detach")"
        }
        guard found.spec.isSupervised, SupervisorProcess(found.folder) == nil,
            found.supervisorElsewhere == nil
        else { return nil }
        return "No supervisor runs. To start one: \(run: .supervise, "--detach")"
    }
}
