// Servers of this machine that listen for clients at one address instead of all.

import AviaryJute
internal import AviaryRecords
import Configuration
package import Specs

extension ServerFolder {
    /// The server with the one client address that the members know, which a change has yet to move.
    package var atCommittedAddress: ServerSpec? {
        guard spec.runtime != .docker, host.problem == nil,
            let agreed = members?.member(ServerID(Int64(server.id)))?.client, !agreed.isWildcard
        else { return nil }
        var present = server
        present.clientHost = spec.clientHost(of: server, listeningAt: agreed.host.description)
        return present
    }

    /// The address at which the client port is open, or will be after a start; nil is every
    /// address.
    ///
    /// A server of this machine listens at the address that the members have agreed on, because
    /// members and changes look for it there. A start may only open the port to every address, or
    /// restrict an open port to this machine: clients and members then still find the server in the
    /// same place.
    package var clientAddress: String? {
        let wanted = spec.clientAddress(of: server)
        if let wanted, HostName.isWildcard(wanted) { return wanted }
        guard spec.runtime == .process,
            let member = members?.member(ServerID(Int64(server.id))), let agreed = member.client
        else { return wanted }
        guard agreed.isWildcard else { return agreed.host.description }
        return wanted == "127.0.0.1" && server.host.lowercased() == "localhost" ? wanted : nil
    }

    /// The address for clients, if no port of this machine can be opened there.
    package var unavailableAddress: String? {
        guard spec.runtime == .process, let address = clientAddress, !HostName.isWildcard(address),
            let free = PortReservation.take(0, isLoopback: false, orAny: false)
        else { return nil }
        defer { free.close() }
        return (try? free.move(to: address)) != nil ? nil : address
    }
}
