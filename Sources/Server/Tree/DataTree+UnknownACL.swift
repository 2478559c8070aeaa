// Apache ZooKeeper writes the ACL table of a snapshot first, and the znodes later. A znode that got a
// new ACL in between has an index that the table lacks. The create or setACL that the log holds
// after the snapshot brings the ACL. Some releases of Apache ZooKeeper lose it for ever.

import AviaryJute
package import AviaryRecords

extension ACL {
    /// The ACL of a znode whose real one is not known; it admits only the super user.
    ///
    /// No client can set this list. Snapshots store it like any other.
    package static let unknown = [
        ACL(permissions: [], identity: Identity(scheme: "unknown", id: ""))
    ]
}

extension DataTree {
    /// Returns at most `countMax` of the znodes with `ACL.unknown`.
    ///
    /// This looks at the znodes only if there is such a one.
    package func znodesWithUnknownACL(countMax: Int) -> [Path] {
        guard let slot = acls.unknownSlot else { return [] }
        var paths: [Path] = []
        var position: ZnodeIndex? = .root
        while let index = position, paths.count < countMax {
            if slab[index].aclSlot == slot { paths.append(path(of: index)) }
            position = successor(of: index, descending: true)
        }
        return paths.sorted()
    }
}
