import AviaryClient
import ServerProbes
import SpecImport
import Specs

extension ExistingServers {
    /// Returns a spec of the servers at `HOST:PORT,…`, to look at them; nil if the word is no address.
    static func running(at word: String?) async throws -> EnsembleSpec? {
        guard let word, ExistingServers(sources: [word]).isLive else { return nil }
        var spec: EnsembleSpec
        if let alone = standalone(at: word) {
            spec = EnsembleSpec(name: word, runtime: .external, config: [], servers: [alone])
        } else {
            spec = try await ExistingServers(sources: [word]).imported(as: "imported").spec
        }
        spec.name = word
        return spec
    }

    /// Returns the server at this address if it is standalone: then it has no members to import.
    private static func standalone(at word: String) -> ServerSpec? {
        guard let addresses = try? ConnectString(word), addresses.servers.count == 1 else {
            return nil
        }
        let place = ServerPlace(host: addresses.servers[0].host, port: addresses.servers[0].port)
        guard ServerPlace.summaries([place])[0].mode == "standalone" else { return nil }
        return ServerSpec(
            id: 1, host: place.host, isObserver: false,
            ports: Ports(client: place.port, quorum: 2888, election: 3888), arePortsChosen: true)
    }
}
