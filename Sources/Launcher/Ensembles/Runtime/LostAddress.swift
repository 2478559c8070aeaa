import AviaryJute
import AviaryRecords
import Configuration
package import Messages
package import ServerHosts
import Specs

/// An address that the members give to clients, and that this machine no longer has.
///
/// A laptop loses its address with each new network.
package struct LostAddress {
    package let address: String
    package let ensemble: String

    package var text: String {
        "the servers of \(ensemble) give clients the address \(address), which this machine no longer has"
    }

    /// The commands that give all servers another address.
    package var remedy: Message {
        let name = "--ensemble \(ensemble)"
        return "\(run: .down, name) && \(run: .up, name, "--detach", "--listen", "127.0.0.1")"
    }

    package var message: Message {
        "\(text). Give them one that it has ('ip address' lists them), here or as listen in the spec: "
            ++ remedy
    }
}

extension EnsembleState {
    /// The client address that a server of this machine has lost; nil if all have theirs.
    package var lostAddress: LostAddress? {
        serverFolders.lazy.compactMap(\.lostAddress).first
            .map { LostAddress(address: $0, ensemble: name) }
    }
}

extension ServerFolder {
    /// The client address on which the members have agreed, if only that one is gone and not the host.
    package var lostAddress: String? {
        guard spec.runtime == .process,
            let agreed = members?.member(ServerID(Int64(server.id)))?.client, !agreed.isWildcard,
            !MachineProbe.isHere(agreed.host.description), MachineProbe.isHere(server.host)
        else { return nil }
        return agreed.host.description
    }
}
