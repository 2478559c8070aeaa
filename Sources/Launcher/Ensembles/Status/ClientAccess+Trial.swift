// Tries what a new client would do: it opens a session at one address, and reads.

import AviaryClient
import AviaryRecords
package import EnsemblePlan
import ServerHosts
package import ServerProbes
import Specs
import SystemCalls

extension ClientAccess {
    /// Tries all addresses at the same time; the results are in their order.
    package static func tried(at places: [ProbeAddress]) async -> [ClientAccess] {
        let errors = await withTaskGroup(of: (Int, ErrorCode?).self) { group in
            for (index, place) in places.enumerated() {
                group.addTask { (index, await error(at: place)) }
            }
            var errors = [ErrorCode?](repeating: nil, count: places.count)
            for await (index, error) in group { errors[index] = error }
            return errors
        }
        let failed = places.indices.filter { errors[$0] != nil }
        var results = places.map { _ in ClientAccess.works }
        for (index, answer) in zip(failed, Probe.examine(failed.map { places[$0] })) {
            results[index] = ClientAccess(errors[index], answer.failure, at: places[index].text)
        }
        return results
    }

    /// Explains a failed session by what happens to `srvr` at the same address.
    private init(_ error: ErrorCode?, _ failure: ProbeFailure?, at address: String) {
        if error == .authFailed || error == .sessionClosedRequireAuth {
            self = .unknown("\(address) requires a login that aviary does not have")
        } else if let failure, failure.kind == .refused {
            self = .unknown("\(address): \(failure)")
        } else if let failure, failure != .closed {
            self = .unreached("\(address) cannot be reached from this machine (\(failure))")
        } else {
            self = .dropped("\(address) accepts the connection, but serves no session")
        }
    }

    private static func error(at place: ProbeAddress) async -> ErrorCode? {
        let address = ServerAddress(
            host: KnownAddresses[place.host] ?? place.host, port: place.port)
        guard let client = try? place.security.client(ConnectString(servers: [address])) else {
            return .authFailed
        }
        var code: ErrorCode?
        do throws(ZooKeeperError) {
            try await client.waitUntilConnected(patience: .seconds(3))
            _ = try await client.exists("/zookeeper")
        } catch { code = error.code == .noAuth ? nil : error.code }
        await client.close()
        return code
    }
}

extension ManagedEnsemble {
    /// Returns what a new client meets at each of these servers.
    package func tryClients(at ids: [Int]) async -> [Int: ClientAccess] {
        let (chosen, security) = (
            servers.filter { ids.contains($0.server.id) }, ClientSecurity.client(of: state)
        )
        let found = await ClientAccess.tried(at: chosen.map { $0.clientPlace.with(security) })
        return Dictionary(zip(chosen.map(\.server.id), found)) { first, _ in first }
    }
}
