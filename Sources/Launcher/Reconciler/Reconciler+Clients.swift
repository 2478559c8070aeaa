// A step is done when a new client can work at the server that it has touched.

import AviaryRecords
import EnsemblePlan
import Messages

/// Where new clients worked before a change, and where that must be tried again.
struct ClientChecks {
    /// What a client met at each member that served; nil before the first step.
    var before: [ServerID: ClientAccess]?
    /// The servers that a step has started or changed since.
    var due: Set<ServerID> = []
    var failingSince: Double?
    var isLimitTold = false

    /// Whether a failure at this server is the work of the change.
    ///
    /// A server that did not serve before must work if all others did.
    func isPromised(_ id: ServerID) -> Bool {
        guard let before, !ChangeMutant.oldFaultBlamed.isOn else { return before != nil }
        return before[id].map { $0 == .works }
            ?? (!before.isEmpty && before.values.allSatisfy { $0 == .works })
    }

    mutating func performed(_ step: ChangeStep, _ view: EnsembleView) {
        failingSince = nil
        switch step {
        case .start(let id), .startJoiner(let id), .restart(let id), .reload(let id): due.insert(id)
        case .add(let member), .change(let member): due.insert(member.id)
        case .replaceAll(let members):
            due.formUnion(members.members.filter { view.committed?.member($0.id) != $0 }.map(\.id))
        case .remove(let id): due.remove(id)
        case .awaitQuorum, .awaitSync, .confirm, .stop, .retire, .handOver: break
        }
    }
}

extension Reconciler {
    /// For this many seconds, every attempt at a server must fail before the change goes back.
    private static let clientTimeout = 10.0

    /// Tries a new client at each member, before the first step that changes the ensemble.
    func noteClients(before view: EnsembleView) async {
        guard clients.before == nil, settings.triesClients else { return }
        let serving = view.synced.filter { view.committed?.member($0) != nil }
        var found = await runtime.tryClients(at: serving.sorted(), view)
        clients.due.subtract(serving)
        // A server that was down has started with the new settings, or the change was interrupted.
        let suspects = runtime.serversWithNewSettings(view).filter {
            if case .dropped? = found[$0] { !ChangeMutant.earlyHarmExcused.isOn } else { false }
        }
        // Unless another server drops clients too, those settings are the cause.
        let isOldFault = found.contains { id, access in
            if case .dropped = access { !suspects.contains(id) } else { false }
        }
        for id in suspects where !isOldFault {
            found[id] = .works
            clients.due.insert(id)
        }
        clients.before = found
        tellLimit(found)
    }

    /// Tries a new client at the servers that steps have touched; returns false to try again.
    func areClientsServed(_ view: EnsembleView, _ goal: ChangeGoal) async throws -> Bool {
        if clients.before == nil, !runtime.serversWithNewSettings(view).isEmpty {
            await noteClients(before: view)
        }
        // No client is told an interim port.
        let ids = clients.due.sorted().filter { id in
            let port = goal.members.member(id)?.client?.port
            let present = view.committed?.member(id)?.client?.port ?? goal.interimClientPorts[id]
            let isInterim = present == goal.interimClientPorts[id] && present ?? port != port
            return view.isSynced(id) && clients.isPromised(id) && !isInterim
        }
        guard !ids.isEmpty, !ChangeMutant.clientsUntried.isOn else {
            clients.failingSince = nil
            return true
        }
        let begun = clock.now
        let found = await runtime.tryClients(at: ids, view)
        clients.due.subtract(ids.filter { found[$0]?.fault == nil })
        guard let id = ids.first(where: clients.due.contains), let fault = found[id]?.fault else {
            clients.failingSince = nil
            tellLimit(found)
            return true
        }
        let since = clients.failingSince ?? begun
        clients.failingSince = since
        if clock.now - since < min(Reconciler.clientTimeout, settings.timeout) { return false }
        throw await rollBack(id, because: .shutsOutClients(fault))
    }

    private func tellLimit(_ found: [ServerID: ClientAccess]) {
        for (id, access) in found.sorted(by: { $0.key < $1.key }) where !clients.isLimitTold {
            guard case .unknown(let reason) = access.fault.map(ClientAccess.unknown) ?? access
            else { continue }
            clients.isLimitTold = true
            settings.tell(
                .note("aviary cannot check that clients can work at server \(id): \(reason)"))
        }
    }
}
