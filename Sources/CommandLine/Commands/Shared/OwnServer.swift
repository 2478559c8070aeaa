import ContainerImage
import Ensembles
import Kubernetes
import SpecImport
import Specs
import SystemCalls

/// The server in whose container a command runs; its ensemble is the one that the command means.
struct OwnServer {
    /// The path of its zoo.cfg.
    let configuration: String
    private let client: (host: String, port: Int)

    /// Returns nil outside such a container, and if the user has an ensemble of the launcher there.
    init?(_ options: EnsembleOptions) {
        // In a container of another image, a server can be anyone's.
        guard Files.resolved("/docker-entrypoint.sh") == "/usr/local/bin/aviary" else { return nil }
        guard options.name == nil, let running = Container.running, options.place.home.names.isEmpty
        else { return nil }
        (configuration, client) = (running.configuration, running.plan.client)
        Pod.current?.followAddresses()
    }

    /// Its address for clients.
    var address: String { "\(client.host):\(client.port)" }

    /// The administrator's `user:password`; nil if the container has none.
    var authentication: String? {
        if let pod = Pod.current { return pod.awaitCredential() }
        return ProcessEnvironment["AVIARY_CREDENTIAL"].flatMap { try? CredentialFile.read($0) }
    }

    /// Returns its members from its files, so that no quorum is needed.
    func spec() throws -> EnsembleSpec {
        let name = Pod.current?.set ?? "zookeeper"
        var spec = try EnsembleImport.configurations([configuration], name: name).spec
        spec.runtime = .external
        return spec
    }
}
