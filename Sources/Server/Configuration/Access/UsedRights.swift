package import AviaryRecords
package import Formats

/// Examples of what a client does, spread over the top znodes, for the plan of a change of access.
package struct UsedRights: Sendable {
    /// One permission for one znode.
    package struct Use: Hashable, Sendable {
        package let right: Permissions
        package let path: Path

        package init(_ right: Permissions, _ path: Path) {
            self.right = right
            self.path = path
        }

        /// The znode whose ACL decides.
        package var guarded: Path {
            right.isSubset(of: [.create, .delete]) ? path.parent ?? .root : path
        }

        /// Whether both have the same right, and paths that begin with the same `depth` names.
        fileprivate func resembles(_ other: Use, depth: Int) -> Bool {
            guard right == other.right else { return false }
            let common = zip(path.bytes, other.path.bytes).lazy.prefix { $0 == $1 }
            return common.count { $0.0 == UInt8(ascii: "/") } > depth || path == other.path
        }
    }

    private static let countMax = 32
    private static let countMaxBelowTop = 4

    package private(set) var all: [Use] = []

    package init() {}

    /// Reads the value of `json`.
    package init(_ json: JSONValue?) {
        all = (json?.elements ?? []).compactMap {
            guard let bits = $0.elements.first?.integer, let path = $0.elements.last?.string else {
                return nil
            }
            return Use(Permissions(rawValue: Int32(truncatingIfNeeded: bits)), Path(path))
        }
    }

    package var json: JSONValue {
        .list(all.map { .list([.integer(Int($0.right.rawValue)), .string($0.path.description)]) })
    }

    /// Keeps a new example, if need be in place of the most similar one.
    package mutating func add(_ use: Use) {
        guard use.path.isValid, !all.contains(use) else { return }
        if all.count(where: { $0.resembles(use, depth: 1) }) >= Self.countMaxBelowTop
            || all.count == Self.countMax
        {
            let similar = [3, 2, 1].lazy.compactMap { [all] depth in
                all.firstIndex { $0.resembles(use, depth: depth) }
            }.first
            all.remove(at: similar ?? 0)
        }
        all.append(use)
    }
}
