package import Messages
internal import ServerProbes

// Compares the trees of the servers by their digests.

extension EnsembleStatus {
    /// Returns the servers in groups with equal trees, the largest first; empty if no two trees differ.
    ///
    /// The status is enough for servers of Aviary at the same zxid. Otherwise this asks the servers for
    /// their digests at earlier zxids, which Apache ZooKeeper tells too, if it allows the word `hash`.
    package func treeGroups() -> [[Int]] {
        let members = servers.filter { ["leader", "follower", "observer"].contains($0.mode) }
        var trees = members.map(\.digests)
        if let place = members.firstIndex(where: { $0.mode == "leader" }) {
            for member in members { trees[place].add(member.leaderDigests) }
        }
        if trees.count > 1,
            trees.contains(where: { own in trees.contains { own.agrees(with: $0) == nil } })
        {
            let places = members.map(\.address)
            for (place, answer) in ProbeAddress.ask("hash", places).enumerated() {
                trees[place].add(TreeDigests(answer))
            }
        }
        return TreeDigests.groups(
            of: Dictionary(zip(members.map(\.id), trees)) { first, _ in first })
    }

    /// Returns in words that the servers have different trees; nil if no two trees differ.
    package func treeDifference() -> Message? {
        let groups = treeGroups()
        return groups.isEmpty
            ? nil : "\(EnsembleStatus.text(ofTrees: groups)) ('\(run: .doctor)' says what to do)"
    }

    /// Returns in words which servers have the same tree.
    package static func text(ofTrees groups: [[Int]]) -> String {
        let parts = groups.enumerated().map { place, ids in
            let names = ids.map(String.init).joined(separator: ", ")
            return (ids.count == 1 ? "server \(names) has" : "servers \(names) agree on")
                + (place == 0 ? " one tree" : " another")
        }
        return "the servers have different data: " + parts.joined(separator: "; ")
    }
}
