internal import AviaryRecords

// A new server takes over the client port of the server that it replaces, because clients have that
// port in their connect strings. The new server must join while the old one still holds the port.
// So it joins at an interim port, and moves when the old server has stopped.

extension ChangeGoal {
    /// Returns the goal in which new servers have their interim ports, as long as they need them.
    func usingInterimPorts(in committed: Membership) -> ChangeGoal {
        var goal = self
        let leaving = committed.members.filter { members.member($0.id) == nil }
        for (place, member) in members.members.enumerated() {
            guard let port = interimClientPorts[member.id],
                committed.member(member.id) == nil || leaving.contains(where: member.collides)
            else { continue }
            goal.members.members[place].client?.port = port
        }
        return goal
    }
}

extension ChangePlanner {
    /// Moves a server to the ports that have become free, before the next server leaves.
    ///
    /// So clients never lose all addresses that they know.
    func takeOverPorts() -> ChangeDecision? {
        guard !leaving.isEmpty else { return nil }
        for id in moved where goal.interimClientPorts[id] != nil {
            guard let wanted = goal.members.member(id),
                case .step(let step) = change(id, to: wanted)
            else { continue }
            return .step(step)
        }
        // These ports are in zoo.cfg, so they take a restart.
        let keys: Set = ["secureClientPort", "metricsProvider.httpPort"]
        let decision = restart {
            goal.members.member($0.id) != nil && !$0.pending.isEmpty
                && keys.isSuperset(of: $0.pending.map(\.key))
        }
        guard case .step = decision else { return nil }
        return decision
    }
}
