import Configuration
import ContainerImage
import Ensembles
import InteractiveShell
import Kubernetes
import ServerProbes
import SpecImport
import Specs
import SystemCalls

/// The server in whose container a command runs; its ensemble is the one that the command means.
struct OwnServer {
    /// The path of its zoo.cfg.
    let configuration: String
    private let client: (host: String, port: Int)
    private let access: ContainerAccess

    /// Returns nil outside such a container, and if the user has an ensemble of the launcher there.
    init?(_ options: EnsembleOptions) {
        guard options.name == nil, options.place.home.names.isEmpty else { return nil }
        self.init()
        Pod.current?.followAddresses()
    }

    private init?() {
        // In a container of another image, a server can be anyone's.
        guard Files.resolved("/docker-entrypoint.sh") == "/usr/local/bin/aviary",
            let (plan, path) = Container.running
        else { return nil }
        (configuration, client, access) = (path, plan.client, plan.access)
    }

    /// The way of a client to the container's server; nil unless that requires TLS or a login.
    static var closed: (address: String, security: ClientSecurity)? {
        guard let own = OwnServer(), own.access.isClosed else { return nil }
        return (own.address, own.access.inside { own.authentication })
    }

    /// Returns the arguments and the security of a shell; it means that server if it names no other.
    static func shell(_ words: [String]) -> (words: [String], security: ClientSecurity) {
        guard let target = Shell.target(of: words), target.ensemble == nil, let closed else {
            return (words, .ofEnvironment)
        }
        return (["-server", closed.address] + words, closed.security)
    }

    /// Its address for clients.
    var address: String { "\(HostName.bracketed(client.host)):\(client.port)" }

    /// The administrator's `user:password`; nil if the container has none.
    var authentication: String? {
        if let pod = Pod.current { return pod.awaitCredential() }
        return ProcessEnvironment["AVIARY_CREDENTIAL"].flatMap { try? CredentialFile.read($0) }
    }

    /// Returns its members from its files, so that no quorum is needed.
    ///
    /// From then on, the command connects with the TLS and the login that these members require.
    func spec() throws -> EnsembleSpec {
        try Pod.current?.requireOwnMembers()
        let name = Pod.current?.set ?? "zookeeper"
        let secure = access.membersAtTLSPorts
        ClientSecurity.ofEnvironment = access.security(withTLS: secure != nil) { authentication }
        if let secure {
            return EnsembleSpec(name: name, runtime: .external, config: [], servers: secure)
        }
        var spec = try EnsembleImport.configurations([configuration], name: name).spec
        spec.runtime = .external
        return spec
    }
}
