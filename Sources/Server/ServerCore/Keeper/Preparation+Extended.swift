import AviaryRecords
import Tree

// The leader resolves extended writes into ordinary parts of a multi.

extension Preparation {
    /// Returns the last part of an operation; a `removeRecursive` needs `prepareRemoval` first.
    mutating func prepareExtended(_ write: ExtendedWrite, _ context: Context) throws(ErrorCode)
        -> TransactionBody
    {
        guard write.path.isValid, !write.isSequential else { throw .badArguments }
        switch write {
        case .createIfNotExists(let create):
            do throws(ErrorCode) { return try prepareCreate(create, context) } catch {
                // ClickHouse sends this for all ancestors, also where it may create nothing.
                let exists = pending.znode(write.path, in: context.tree) != nil
                guard error == .nodeExists || error == .noAuth && exists else { throw error }
            }
        case .tryRemove(let path, let version):
            do throws(ErrorCode) { return try prepareDelete(path, version, context) } catch {
                guard [.noNode, .badVersion, .notEmpty].contains(error) else { throw error }
            }
        case .checkNotExists(let path, let version):
            guard let znode = pending.znode(path, in: context.tree) else { break }
            try require(.read, on: znode, context)
            if version == -1 || version == znode.stat.version { throw .nodeExists }
        case .checkStat(let path, let version, let expected):
            let znode = try existing(path, context)
            try require(.read, on: znode, context)
            let stat = Stat(
                znode.stat, dataLength: Int32(znode.dataCount), numChildren: znode.childCount)
            guard version == -1 || version == stat.version,
                zip(expected.fields, stat.fields).allSatisfy({ $0 == -1 || $0 == $1 })
            else { throw .badVersion }
        case .removeRecursive: break
        }
        return write.mark
    }

    /// Returns the deletes of a subtree, children first.
    ///
    /// A subtree beyond the client's limit or the `room` of the transaction counts as not empty.
    mutating func prepareRemoval(of root: Path, limit: Int, room: inout Int, _ context: Context)
        throws(ErrorCode) -> [TransactionBody]
    {
        guard root.isValid, !ProtectedPaths.contains(root) else { throw .badArguments }
        guard pending.znode(root, in: context.tree) != nil else { return [] }
        var paths = [root], next = 0
        while next < paths.count {
            let path = paths[next], znode = try existing(path, context)
            try require(.delete, on: znode, context)
            let count = Int(znode.childCount), size = 12 + path.bytes.count
            room -= size
            // The check at the end, and each known znode, need at least as much as the root.
            let needed = (paths.count - next + count) * (12 + root.bytes.count)
            guard paths.count + count <= limit, needed <= room else { throw .notEmpty }
            if count > 0 { paths += pending.children(of: path, count: count, in: context.tree) }
            next += 1
        }
        var deletes: [TransactionBody] = []
        while let path = paths.popLast() { deletes.append(try prepareDelete(path, -1, context)) }
        return deletes
    }
}

extension Stat {
    fileprivate var fields: [Int64] {
        [czxid.rawValue, mzxid.rawValue, pzxid.rawValue, ctime, mtime, ephemeralOwner]
            + [version, cversion, aversion, dataLength, numChildren].map { Int64($0) }
    }
}
