internal import AviaryRecords

/// The digests of one server's tree, by zxid.
///
/// Servers with the same tree have the same digest at the same zxid.
package struct TreeDigests: Equatable, Sendable {
    private var digests: [Zxid: Int64] = [:]

    /// Reads lines such as `100000080: 7318`, as `hash` and `mntr` have them, and ignores others.
    package init(_ text: String? = nil) {
        for line in (text ?? "").split(separator: "\n") {
            let parts = line.split { $0 == ":" || $0 == " " }
            guard parts.count == 2, let zxid = UInt64(parts[0], radix: 16),
                let digest = Int64(parts[1])
            else { continue }
            digests[Zxid(Int64(bitPattern: zxid))] = digest
        }
    }

    /// Adds digests at further zxids.
    package mutating func add(_ other: TreeDigests) {
        digests.merge(other.digests) { own, _ in own }
    }

    /// Returns whether two trees were equal at the newest zxid that both have a digest for.
    ///
    /// Nil if there is no such zxid.
    package func agrees(with other: TreeDigests) -> Bool? {
        digests.keys.filter { other.digests[$0] != nil }.max().map {
            digests[$0] == other.digests[$0]
        }
    }

    /// Returns the servers in groups with equal trees, the largest first; empty if no two trees differ.
    ///
    /// A server is left out if it cannot be compared with a server that differs.
    package static func groups(of servers: [Int: TreeDigests]) -> [[Int]] {
        func agreement(_ id: Int, _ others: [Int]) -> [Bool] {
            others.compactMap { servers[id]?.agrees(with: servers[$0] ?? TreeDigests()) }
        }
        let ids = servers.keys.sorted()
        var groups: [[Int]] = []
        for id in ids where agreement(id, ids).contains(false) {
            if let place = groups.firstIndex(where: { Set(agreement(id, $0)) == [true] }) {
                groups[place].append(id)
            } else {
                groups.append([id])
            }
        }
        return groups.sorted { ($1.count, $0[0]) < ($0.count, $1[0]) }
    }
}
