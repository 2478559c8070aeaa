// The addresses at which the servers of an ensemble really listen.

internal import AviaryClient
import Configuration
import Messages
internal import ServerHosts
internal import ServerProbes
import Specs

/// The client addresses of an ensemble's servers, and which of them another program uses now.
struct OwnAddresses {
    private let servers: [AskedServer]

    /// Reads the servers of the record, and those of a change in progress.
    init(_ state: EnsembleState) { self.init(Self.folders(of: state)) }

    private static func folders(of state: EnsembleState) -> [ServerFolder] {
        state.specs.flatMap { ServerFolder.all(of: $0, in: state.folder.path) }
    }

    init(_ folders: [ServerFolder]) {
        folders.connect()
        servers = folders.map { files in
            AskedServer(
                place: files.clientPlace,
                files: files, pid: ServerProcess(files).pid)
        }
    }

    /// Whether one of the ensemble's own servers listens at this address.
    ///
    /// Only the host of that address is asked, so that one which is down delays no connection.
    static func isOwn(_ address: ServerAddress, in state: EnsembleState) -> Bool {
        let own = OwnAddresses(
            folders(of: state).filter {
                AskedServer(place: $0.clientPlace, files: $0).isAt(address)
            })
        guard !own.servers.isEmpty else { return false }
        return own.isOwn(ProbeAddress.ask("conf", [own.place(of: address)])[0], at: address)
    }

    private func place(of address: ServerAddress) -> ProbeAddress {
        ProbeAddress(
            host: address.host, port: address.port,
            security: servers.first?.place.security ?? .plain)
    }

    private func isOwn(_ answer: String?, at address: ServerAddress) -> Bool {
        servers.contains { $0.isAt(address) && $0.mayAnswer && $0.isOwn(answer) }
    }

    /// Returns the addresses, except those where only another program answers.
    ///
    /// An address where nothing answers stays in the list: its server may start later.
    func withoutForeign(_ addresses: [ServerAddress]) -> [ServerAddress] {
        let places = addresses.map(place)
        return zip(addresses, ProbeAddress.ask("conf", places)).filter { address, answer in
            answer == nil || isOwn(answer, at: address)
        }.map(\.0)
    }

    /// The addresses where servers of the ensemble run, and no other program answers.
    var running: [ProbeAddress] {
        let running = servers.filter(\.mayAnswer)
        let asked = running.indices.filter { !running[$0].isPaused }
        let places = asked.map { running[$0].place }
        var answers = [String?](repeating: nil, count: running.count)
        for (index, answer) in zip(asked, ProbeAddress.ask("conf", places)) {
            answers[index] = answer
        }
        return zip(running, answers).filter { $0.isOwn($1) }.map(\.0.place)
    }
}

extension ManagedEnsemble {
    /// Returns the client addresses of the running servers as `host:port`.
    package func runningAddresses() throws -> [String] {
        try runningPlaces().map { ProbeAddress(host: $0.host, port: $0.port).text }
    }

    /// Returns the client addresses of the running servers; none if all servers are stopped.
    ///
    /// - Throws: An error if a host does not answer, so that the addresses are unknown.
    package func runningPlaces() throws -> [(host: String, port: Int)] {
        let servers = ServerFolder.all(of: spec, in: folder.path)
        let running = OwnAddresses(servers).running
        if running.isEmpty, let problem = servers.compactMap(\.host.problem).first {
            throw LauncherError(.unreachable, problem)
        }
        return running.map { ($0.host, $0.port) }
    }
}

extension AskedServer {
    /// Whether the address may belong to this server.
    ///
    /// This machine has several names and addresses, and the server may listen at only one of them.
    fileprivate func isAt(_ address: ServerAddress) -> Bool {
        guard place.port == address.port else { return false }
        if place.host == address.host { return true }
        guard let files, !files.host.isRemote else { return false }
        let own = files.spec.clientAddress(of: files.server)
        guard let own, !HostName.isWildcard(own) else { return true }
        let names = Probe.names(of: own) ?? []
        return Probe.names(of: address.host)?.contains { names.contains($0) } ?? false
    }
}
