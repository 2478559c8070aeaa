package import AviaryRecords

/// How many participants are up to date, how many are needed, and how many may fail.
package struct QuorumMargin: Equatable, Sendable {
    /// The number of participants; with groups, the number of groups.
    package let count: Int
    /// How many of them are needed.
    package let needed: Int
    /// How many of them are up to date with the leader.
    package let synced: Int
    /// How many more servers may fail, whichever they are; nil without a quorum.
    package let mayFail: Int?

    /// Computes the margin of a configuration while these servers are up to date.
    package init(_ members: Membership, synced servers: Set<ServerID>) {
        var groups: [ServerID: Int] = [:]
        for (number, servers) in members.groups {
            for server in servers { groups[server] = Int(number) }
        }
        let arithmetic = QuorumArithmetic(
            members.voters.map { id in
                QuorumArithmetic.Voter(
                    group: groups[id], weight: Int(members.weights[id] ?? 1),
                    isServing: servers.contains(id))
            })
        count = arithmetic.count
        needed = arithmetic.needed
        synced = arithmetic.serving
        mayFail = arithmetic.mayFail
    }

    /// The margin in short: "1 may fail", or "no quorum".
    package var outlook: String { mayFail.map { "\($0) may fail" } ?? "no quorum" }

    /// The whole margin: "2 of 3 needed, 3 up to date, 1 may fail".
    package var text: String { "\(needed) of \(count) needed, \(synced) up to date, \(outlook)" }
}
