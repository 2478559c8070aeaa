// What happens to the files of former members.

import AviaryRecords
import EnsemblePlan
internal import ServerHosts
import Specs
internal import Storage

extension ManagedEnsemble {
    /// Handles former members before all servers start: an interrupted change can leave servers
    /// that cannot start.
    ///
    /// A server that the desired spec contains is started to join. The files of the others are
    /// moved to the folder `removed`.
    mutating func settleFormerServers() throws {
        let wanted = state.wanted
        for server in servers where server.state == .former && ServerProcess(server).pid == nil {
            let id = server.server.id
            guard let members = server.members else { continue }
            if wanted?.servers.contains(where: { $0.id == id }) ?? false {
                try server.write(toJoin: members, in: server.fileSystem)
            } else if spec.servers.count > 1 {
                try server.putAside(version: members.version)
                try folder.store.putAside(
                    server: id, version: members.version, isRemote: server.host.isRemote)
                spec.servers.removeAll { $0.id == id }
            }
        }
    }
}
