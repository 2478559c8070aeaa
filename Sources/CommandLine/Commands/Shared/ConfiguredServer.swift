import Configuration
import ContainerImage
import Ensembles
import InteractiveShell
import Kubernetes
import Messages
import ServerProbes
import SpecImport
import Specs
import Storage
import SystemCalls

/// A server whose zoo.cfg tells a command the members, the certificates and the login.
struct ConfiguredServer {
    /// The path of its zoo.cfg.
    let configuration: String
    /// Its address for clients; nil unless the command runs in its container.
    let address: String?
    private let access: ContainerAccess
    /// How the list in the environment of its container differs from the members.
    private(set) var outdatedList: OutdatedList?

    /// Returns the server of this container or package; nil if the launcher has an ensemble here.
    static func own(in home: EnsembleHome) -> ConfiguredServer? {
        guard home.names.isEmpty else { return nil }
        return ofContainer ?? ofPackage
    }

    private static var ofContainer: ConfiguredServer? {
        // In a container of another image, a server can be anyone's.
        guard Container.isOwnImage,
            let (plan, path) = Container.running
        else { return nil }
        let address = "\(HostName.bracketed(plan.client.host)):\(plan.client.port)"
        return ConfiguredServer(
            configuration: path, address: address, access: plan.access,
            outdatedList: plan.outdatedList)
    }

    /// The service must be enabled, because some install the package only for its commands.
    private static var ofPackage: ConfiguredServer? {
        guard Program.path == "/usr/bin/aviary",
            FileStatus("/etc/systemd/system/multi-user.target.wants/zookeeper.service") != nil
        else { return nil }
        return ConfiguredServer(file: "/etc/zookeeper/conf/zoo.cfg")
    }

    /// The error of a command that needs the launcher's files and processes.
    var refusal: LauncherError {
        let need = "this command needs an ensemble that aviary has started"
        guard address != nil else {
            return LauncherError(
                .unreachable,
                "\(need), but systemd runs the server of this machine. For its log: journalctl --unit "
                    + "zookeeper. To start or stop it: systemctl start zookeeper, systemctl stop zookeeper"
            )
        }
        let members: Message =
            Pod.current.map { "kubectl scale statefulset/\($0.set) --replicas N" }
            ?? "\(run: .scale, "N"), or \(run: .cli, "reconfig", "-remove", "ID")"
        return LauncherError(
            .unreachable,
            "\(need), but this server is a container. Its engine starts it, stops it and has its "
                ++ "log. To change the members: \(members)")
    }

    /// The container's server; nil unless it requires TLS or a login.
    static var closed: ConfiguredServer? {
        ofContainer.flatMap {
            $0.access.isClosed || Pod.current?.hasApplications == true ? $0 : nil
        }
    }

    /// Returns the arguments and the security of a shell; it means that server if it names no other.
    static func shell(_ words: [String]) -> (words: [String], security: ClientSecurity) {
        guard let target = Shell.target(of: words), target.ensemble == nil, let closed,
            let address = closed.address
        else { return (words, .ofEnvironment) }
        return (["-server", address] + words, closed.security)
    }

    /// The TLS and the login of a session.
    var security: ClientSecurity {
        var security = address == nil ? securityOfMembers : access.inside { authentication }
        if Pod.current?.hasApplications == true { security.password = authentication }
        return security
    }

    /// The TLS and the login that the members of `spec` require.
    var securityOfMembers: ClientSecurity {
        access.security(withTLS: access.membersAtTLSPorts != nil) { authentication }
    }

    /// The administrator's `user:password`; nil if the container has none.
    var authentication: String? {
        guard address != nil else { return nil }
        if let pod = Pod.current { return pod.awaitCredential() }
        return ProcessEnvironment["AVIARY_CREDENTIAL"].flatMap { try? CredentialFile.read($0) }
            ?? SharedVolume()?.authentication
    }

    /// Returns its members from its files, so that no quorum is needed.
    func spec(forChange: Bool = false) throws -> EnsembleSpec {
        try Pod.current?.requireOwnMembers()
        let name = Pod.current?.set ?? "zookeeper"
        if let secure = access.membersAtTLSPorts {
            return EnsembleSpec(name: name, runtime: .external, config: [], servers: secure)
        }
        let found = try EnsembleImport.configurations([configuration], name: name, needsIDs: false)
        var spec = try forChange ? found.checked().spec : found.spec
        spec.runtime = .external
        for index in spec.servers.indices {
            spec.servers[index].isClientPortGuessed = found.guessed.contains(spec.servers[index].id)
        }
        return spec
    }
}

extension ConfiguredServer {
    /// Reads a zoo.cfg; nil if the file is something else, such as a spec.
    init?(file: String) {
        func text(_ path: String) -> String {
            let bytes = try? NamedFile.read(path, sizeMax: 2 << 20)
            return FileText.decode(bytes ?? [])
        }
        guard [".cfg", ".conf", ".properties"].contains(where: file.hasSuffix),
            PropertiesFile(text(file))["servers"] == nil
        else { return nil }
        var server = ServerConfiguration.parse(text(file), file: file).configuration
        guard !server.dataDirectory.isEmpty else { return nil }
        if let path = server.dynamicConfigFile,
            let members = try? DynamicFile.parse(text(path), file: path)
        {
            server.membership = members
        }
        self.init(configuration: file, address: nil, access: ContainerAccess(server: server))
    }
}
