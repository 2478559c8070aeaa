import AviaryMutants
import AviaryRecords
import Tree

/// The root of a tree and its children, as far as no later transaction can change them.
///
/// A leader with a second history can have higher zxids than its learner. The learner then looks like
/// one that is only behind, but the znodes at the top show the difference.
struct TreeTop {
    /// What tells two znodes apart, also if they have the same path.
    private struct Birth: Hashable {
        let zxid: Zxid
        let time: Int64
    }

    /// The zxid up to which every later tree has the same history.
    private let agreed: Zxid
    /// The number of children that the root has ever had.
    private let createdCount: Int32
    private let children: Set<Birth>

    /// Takes the top of a tree; nil if a change there may be uncommitted, or if there was none.
    init?(_ tree: DataTree, agreedThrough agreed: Zxid) {
        guard let root = tree.find(Path.root) else { return nil }
        let stat = tree.persistedStat(of: root)
        guard stat.pzxid > .zero, stat.pzxid <= agreed else { return nil }
        self.agreed = min(agreed, tree.lastProcessed)
        createdCount = stat.cversion
        children = Set(TreeTop.births(below: root, in: tree))
    }

    private static func births(below root: ZnodeIndex, in tree: DataTree) -> [Birth] {
        tree.children(of: root).map(tree.persistedStat).filter { $0.czxid > .zero }
            .map { Birth(zxid: $0.czxid, time: $0.ctime) }
    }

    /// Returns whether no transactions can lead from this top to that of `tree`.
    func contradicts(_ tree: DataTree) -> Bool {
        guard let root = tree.find(Path.root), !Mutant.otherTreeTakenSilently.isOn else {
            return false
        }
        let stat = tree.persistedStat(of: root)
        // In a snapshot of Apache ZooKeeper, a child can be newer than the counter of its parent.
        let new = TreeTop.births(below: root, in: tree).filter {
            !children.contains($0) && $0.zxid <= stat.pzxid
        }
        // The counter stops at its maximum.
        let isShort = stat.cversion < .max && Int(stat.cversion) - Int(createdCount) < new.count
        return isShort || new.contains { $0.zxid <= agreed }
    }
}
