import AviaryMutants
import AviaryRecords

/// The rule for a quorum: a plain majority of the voters, or a majority of groups with weights.
struct QuorumSystem {
    private enum Kind {
        case majority
        /// Groups with their voters and the weights of these.
        case hierarchy([Group])
    }

    private struct Group {
        var members: [(server: ServerID, weight: Int64)]
        var weight: Int64 { members.reduce(0) { $0 + $1.weight } }
    }

    /// The servers that vote, ascending.
    let voters: [ServerID]
    private let kind: Kind
    private let weights: [ServerID: Int64]

    init(_ membership: Membership) {
        self.voters = membership.voters
        self.weights = membership.weights
        guard membership.isHierarchical else {
            self.kind = .majority
            return
        }
        let voters = Set(membership.voters)
        let groups = membership.groups.sorted { $0.key < $1.key }.map { _, servers in
            Group(
                members: servers.filter { voters.contains($0) }.map {
                    ($0, membership.weights[$0] ?? 1)
                })
        }
        // A group without weight does not count.
        self.kind = .hierarchy(groups.filter { $0.weight > 0 })
    }

    /// Returns whether `servers` are a quorum; servers without a vote are ignored.
    func contains(_ servers: some Collection<ServerID>) -> Bool {
        switch kind {
        case .majority:
            let count = voters.count { servers.contains($0) }
            if Mutant.halfIsQuorum.isOn { return count >= voters.count / 2 && count > 0 }
            if Mutant.strangersCount.isOn { return servers.count > voters.count / 2 }
            return count > voters.count / 2
        case .hierarchy(let groups):
            let won = groups.count { group in
                let weight = group.members.reduce(0) {
                    $0 + (servers.contains($1.server) ? $1.weight : 0)
                }
                return weight > group.weight / 2
            }
            return won > 0 && won > groups.count / 2
        }
    }

    /// Returns the weight of a server's vote; a server of weight 0 is not elected leader.
    func weight(of server: ServerID) -> Int64 { weights[server] ?? 1 }
}
