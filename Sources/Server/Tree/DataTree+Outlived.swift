// Finds containers and TTL znodes that can be deleted.

package import AviaryRecords

extension StatPersisted {
    /// Returns whether a znode with this stat can be deleted if it has no children.
    ///
    /// A container can, if it has had a child, or if it has waited longer than `neverUsedAfter`
    /// milliseconds for its first one (0 disables this). A TTL znode can, if its data has not
    /// changed for longer than its time to live. `time` is in milliseconds since 1970.
    package func isReapable(at time: Int64, neverUsedAfter: Int64) -> Bool {
        // The subtraction may overflow, because `mtime` comes from a leader's clock, which may be
        // wrong.
        let idle = time &- mtime
        switch OwnerKind(ephemeralOwner) {
        case .container: return cversion > 0 || (neverUsedAfter > 0 && idle > neverUsedAfter)
        case .timeToLive(let milliseconds): return milliseconds > 0 && idle > milliseconds
        case .persistent, .ephemeral: return false
        }
    }
}

extension DataTree {
    /// Returns the znodes that can be deleted, sorted.
    ///
    /// Tests only containers and TTL znodes.
    package func outlived(at time: Int64, neverUsedAfter: Int64) -> [Path] {
        var paths: [Path] = []
        for kind in [OwnerKind.container, .timeToLive(milliseconds: 0)] {
            owners.forEach(of: kind) { znode in
                guard slab[znode].childCount == 0,
                    slab[znode].stat.isReapable(at: time, neverUsedAfter: neverUsedAfter)
                else { return }
                paths.append(path(of: znode))
            }
        }
        return paths.sorted()
    }
}
