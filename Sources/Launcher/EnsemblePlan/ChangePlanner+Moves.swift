package import AviaryRecords
import Messages

// Servers that move to another host. An id must never exist on two hosts, and must never vote with
// an empty disk. So the server first leaves, stops, and its files are moved to the folder
// `removed`. Then it joins on the other host like a new server.

extension ChangePlanner {
    /// Returns a planner whose goal is reachable before the next server moves: servers move one by
    /// one.
    package func beforeMoves() -> ChangePlanner {
        let moving = view.servers.filter {
            $0.movesTo != nil && goal.members.member($0.id) != nil
        }.map(\.id)
        guard !moving.isEmpty else { return self }
        let left = moving.filter { committed.member($0) == nil }
        let isSomebodyJoining = goal.members.members.contains {
            committed.member($0.id) == nil && !moving.contains($0.id)
        }
        let next = isSomebodyJoining || !left.isEmpty ? nil : inOrder(moving).first
        var members = goal.members
        for id in moving {
            members.members.removeAll { $0.id == id }
            if id != next, let old = committed.member(id) { members.members.append(old) }
        }
        members.members.sort { $0.id < $1.id }
        members.groups = members.groups.mapValues { ids in
            ids.filter { members.member($0) != nil }
        }.filter { !$0.value.isEmpty }
        members.weights = members.weights.filter { members.member($0.key) != nil }
        var reachable = goal
        reachable.members = members
        return ChangePlanner(view: view, goal: reachable, committed: committed)
    }

    /// Whether the server must move, but may still run on its old host, which does not answer.
    package func isLostOnItsWay(_ server: ObservedServer) -> Bool {
        server.movesTo != nil && server.isUnreachable
    }

    /// Returns the obstacle for a server that may still run on its old host.
    ///
    /// Two servers with the same id would each acknowledge writes that the other one has never
    /// seen.
    package func loss(of id: ServerID) -> ChangeDecision {
        let host = view.server(id)?.movesTo ?? "another host"
        return .blocked(
            reason:
                "server \(id) is to move to \(host), and its old host does not answer. If the "
                + "server still runs there, two servers would have the id \(id)",
            advice:
                "\(run: .apply, "SPEC"), after you edited the spec: give the server at "
                ++ "\(host) a new id, and delete server \(id)")
    }
}
