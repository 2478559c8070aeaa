// A server that does not work at its new address goes back to its old one.

import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import Specs

extension HostedRuntime {
    func wayBack(_ view: EnsembleView, shutOut: ServerID?) throws -> WayBack? {
        guard let committed = view.committed else { return nil }
        let target = ChangeTarget.hosted(folder, binary: binary, lock: store.lock)
        var spec = store.record
        spec.servers.removeAll { committed.member(ServerID(Int64($0.id))) == nil }
        if let shutOut, committed.member(shutOut) == nil {
            return WayBack(server: shutOut, isNew: true, spec: spec, target: target)
        }
        func address(_ server: ServerSpec) -> [String] {
            [server.host] + server.ports.ofTheEnsemble.map(String.init)
        }
        let lost = (healthy ?? []).first { old in
            let id = ServerID(Int64(old.id))
            guard let present = spec.servers.first(where: { $0.id == old.id }),
                address(present) != address(old)
            else { return false }
            // If the leader itself is out of reach, no server counts as up to date.
            return id == shutOut
                || (view.leader == nil ? view.server(id)?.mode == nil : !view.isSynced(id))
        }
        guard let lost else { return nil }
        let id = ServerID(Int64(lost.id))
        // At its new address, the server would not hear of another change, or the launcher not of it.
        if !view.isSynced(id) { try ensemble().stop([lost.id], restarting: true) }
        spec.servers = spec.servers.map { $0.id == lost.id ? lost : $0 }
        return WayBack(server: id, spec: spec, target: target)
    }
}
