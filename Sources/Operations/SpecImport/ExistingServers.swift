// Reads the members of servers that aviary did not start.

import AviaryClient
import Messages
package import ServerProbes
package import Specs
import Storage
import SystemCalls

/// Servers that a user names by their addresses, or by their zoo.cfg files.
package struct ExistingServers {
    private let sources: [String]
    /// The file with the `user:password` of a user who may read the members; nil if everyone may.
    private let credential: String?
    /// Whether the option of the sources takes only addresses, so that a name needs no port.
    private let areAddresses: Bool

    package init(sources: [String], credential: String? = nil, areAddresses: Bool = false) {
        self.sources = sources
        self.credential = credential
        self.areAddresses = areAddresses
    }

    /// Whether the sources are addresses.
    ///
    /// A name with a colon is still a file if that file exists.
    package var isLive: Bool {
        let fileSystem = POSIXFileSystem()
        let isFile = sources.contains { (try? fileSystem.exists($0)) ?? false }
        if isFile { return false }
        return areAddresses || sources.allSatisfy { $0.prefix { $0 != "/" }.contains(":") }
    }

    /// Returns the addresses, if the sources are no files.
    private func addresses() throws -> [ServerAddress] {
        do throws(ZooKeeperError) {
            return try ConnectString.eachServer(in: sources.joined(separator: ","))
        } catch {
            throw LauncherError(.misused, error.message)
        }
    }

    /// Returns the first of the addresses whose server is standalone.
    package func standalone() throws -> ProbeAddress? {
        guard isLive else { return nil }
        let places = try addresses().map { ProbeAddress(host: $0.host, port: $0.port) }
        return zip(places, ProbeAddress.summaries(places)).first { $1.mode == "standalone" }?.0
    }

    /// Returns a spec of the servers, with notes about what it cannot express.
    package func imported(as name: String) async throws -> EnsembleImport {
        try await read(as: name).checked()
    }

    private func read(as name: String) async throws -> EnsembleImport {
        guard isLive else {
            return try EnsembleImport.configurations(
                sources.map { $0 == "-" ? $0 : Files.absolute($0) }, name: name)
        }
        return try await EnsembleImport.live(
            ConnectString(servers: try addresses()).description, name: name,
            authentication: credential.map { try CredentialFile.read($0) })
    }

    /// Returns a spec of the servers at `HOST:PORT,…`.
    ///
    /// `asTyped`: a server that does not answer at its published address gets the typed one, as behind
    /// the port mappings of containers. No change may use such a spec.
    package static func running(
        at word: String, credential: String?, asTyped: Bool
    ) async throws -> EnsembleSpec {
        if let alone = standalone(at: word) {
            return EnsembleSpec(name: word, runtime: .external, config: [], servers: [alone])
        }
        let found = try await ExistingServers(
            sources: [word], credential: credential, areAddresses: true
        ).read(as: "imported")
        var spec = try asTyped ? found.spec : found.checked().spec
        spec.name = word
        guard asTyped else { return spec }
        let published = spec.servers.map {
            ProbeAddress(host: spec.clientHost(of: $0), port: $0.ports.client)
        }
        for (index, answer) in Probe.ask(["srvr"], published).enumerated() {
            let server = found.spec.servers[index]
            guard answer[0].failure != nil || found.spec.sharesClientAddress(server),
                let typed = found.named[server.id]
            else { continue }
            spec.servers[index].clientHost = typed.host
            spec.servers[index].ports.client = typed.port
        }
        return spec
    }

    /// Returns the server at this address if it is standalone: then it has no members to import.
    private static func standalone(at word: String) -> ServerSpec? {
        guard let addresses = try? ConnectString(word), addresses.servers.count == 1 else {
            return nil
        }
        let place = ProbeAddress(host: addresses.servers[0].host, port: addresses.servers[0].port)
        guard ProbeAddress.summaries([place])[0].mode == "standalone" else { return nil }
        return ServerSpec(
            id: 1, host: place.host, isObserver: false,
            ports: Ports(client: place.port, quorum: 2888, election: 3888), arePortsChosen: true)
    }
}
