// A server that does not work at its new address goes back to its old one.

import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import Specs

extension HostedRuntime {
    func wayBack(_ view: EnsembleView) throws -> WayBack? {
        guard let committed = view.committed, view.leader != nil else { return nil }
        func address(_ server: ServerSpec) -> [String] {
            [server.host] + server.ports.ofTheEnsemble.map(String.init)
        }
        let lost = (healthy ?? []).first { old in
            let id = ServerID(Int64(old.id))
            let present = store.record.servers.first { $0.id == old.id }
            guard let wanted = store.desired.servers.first(where: { $0.id == old.id }),
                address(wanted) != address(old)
            else { return false }
            return committed.member(id) == nil
                || !view.isSynced(id) && present.map(address) != address(old)
        }
        guard let lost else { return nil }
        let id = ServerID(Int64(lost.id))
        // At its new address, the server would not hear of another change.
        if committed.member(id) != nil { _ = try stop(id, view) }
        var spec = store.record
        spec.servers.removeAll {
            $0.id == lost.id || committed.member(ServerID(Int64($0.id))) == nil
        }
        spec.servers = (spec.servers + [lost]).sorted { $0.id < $1.id }
        return WayBack(
            server: id, spec: spec, target: .hosted(folder, binary: binary, lock: store.lock))
    }
}
