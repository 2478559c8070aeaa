import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import Tree

// Reads in Keeper's dialect. They need no transaction, and so no particular leader.

extension Replica {
    /// Whether the leader turns extended writes into transactions.
    ///
    /// A change of the leader closes all connections, so this never changes for one of them.
    var leaderResolvesExtendedWrites: Bool {
        isPrimary || !isReadOnly && peer?.leaderResolvesExtendedWrites == true
    }

    /// Answers a read that differs in this dialect; returns false for all others.
    func answerKeeperRead(
        _ xid: Xid, _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection,
        since: Int64
    ) -> Bool {
        guard type == .getData || type == .multiRead || type.isExtendedRead else { return false }
        let start = connection.output.beginReply(xid, zxid: lastZxid, .ok)
        var visits = 0
        do throws(ErrorCode) {
            if type == .multiRead {
                try writeReads(&reader, connection, &visits)
            } else if type != .getData || !writeServerZnode(reader, connection) {
                try writeKeeperRead(type, &reader, connection, &visits)
            }
        } catch {
            // A refused reply has cost as much as a sent one.
            load.work += Work.sending(connection.output.count - start)
            connection.output.truncate(to: start)
            _ = connection.output.beginReply(xid, zxid: lastZxid, error)
        }
        load.work += Work.visiting(visits)
        connection.output.endFrame(start)
        answered(type, since: since, zxid: lastZxid, from: start, connection)
        return true
    }

    /// Writes a znode below `/keeper`, which is in no tree; returns false for other paths.
    private func writeServerZnode(_ reader: borrowing JuteReader, _ connection: Connection) -> Bool
    {
        var ahead = copy reader
        guard let path = try? ahead.readPath(), path.bytes.starts(with: "/keeper/".utf8) else {
            return false
        }
        let data: [UInt8]? =
            switch path {
            case KeeperFlag.path: KeeperFlag.data(withExtendedWrites: leaderResolvesExtendedWrites)
            case "/keeper/api_version": Array("2".utf8)
            case "/keeper/max_request_size": Array(String(keeperRequestSizeMax).utf8)
            case "/keeper/availability_zone": settings.keys.zone.map { Array($0.utf8) }
            default: nil
            }
        guard let data else { return false }
        connection.output.writeBuffer(data)
        Stat(StatPersisted(), dataLength: Int32(data.count), numChildren: 0).write(
            to: &connection.output)
        return true
    }

    /// Writes the results of a multiRead.
    ///
    /// Unlike in Apache ZooKeeper, a failed read keeps its type and has no body, and reads set watches.
    private func writeReads(
        _ reader: inout JuteReader, _ connection: Connection, _ visits: inout Int
    ) throws(ErrorCode) {
        while let header = try? MultiHeader(from: &reader) {
            if header.isDone { return MultiHeader.end.write(to: &connection.output) }
            let start = connection.output.count
            MultiHeader(type: header.type, error: .ok).write(to: &connection.output)
            do throws(ErrorCode) {
                try writeKeeperRead(header.type, &reader, connection, &visits)
            } catch {
                guard error == .noNode || error == .noAuth else { throw error }
                connection.output.truncate(to: start)
                MultiHeader(type: header.type, error: error).write(to: &connection.output)
            }
        }
        throw .marshallingError
    }

    private func writeKeeperRead(
        _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection, _ visits: inout Int
    ) throws(ErrorCode) {
        switch type {
        case .exists, .getData, .getChildren, .getChildren2:
            try writeRead(type, &reader, connection)
        case .filteredList, .listWithData:
            guard let list = try? ListRequest(type, from: &reader) else { throw .marshallingError }
            try write(list, connection, &visits)
        case .listRecursive: try writeDescendants(&reader, connection, &visits)
        default: throw .marshallingError
        }
        try requireLimits(connection, visits)
    }

    private func requireLimits(_ connection: Connection, _ visits: Int) throws(ErrorCode) {
        guard connection.output.count > keeperReplySizeMax || visits > KeeperLimits.visits
        else { return }
        log(.warning, "reply size", of: connection.address) {
            "Refusing a read of /\($0): its reply would exceed \(keeperReplySizeMax) bytes or "
                + "\(KeeperLimits.visits) listed znodes. \(KeeperLimits.remedy)"
        }
        throw .badArguments
    }

    private func children(of index: ZnodeIndex, _ connection: Connection, _ visits: inout Int)
        throws(ErrorCode) -> [ZnodeIndex]
    {
        visits += tree.childCount(of: index)
        try requireLimits(connection, visits)
        return tree.children(of: index)
    }

    private func write(_ list: ListRequest, _ connection: Connection, _ visits: inout Int)
        throws(ErrorCode)
    {
        guard let index = tree.find(list.path) else { throw .noNode }
        try requireRead(index, connection)
        let start = connection.output.count
        var chosen: [ZnodeIndex] = []
        if list.wantsEphemerals == nil, !list.withStat, !list.withData {
            tree.writeChildren(of: index, to: &connection.output)
        } else {
            for child in try children(of: index, connection, &visits) {
                try requireRead(child, connection)
                let owner = OwnerKind(tree.persistedStat(of: child).ephemeralOwner)
                let isEphemeral = if case .ephemeral = owner { true } else { false }
                if list.wantsEphemerals != !isEphemeral { chosen.append(child) }
            }
            connection.output.writeInt32(Int32(chosen.count))
            for child in chosen { connection.output.writeString(tree.name(of: child)) }
        }
        tree.writeStat(of: index, to: &connection.output)
        if list.type == .listWithData {
            connection.output.writeInt32(list.withStat ? Int32(chosen.count) : 0)
            for child in chosen where list.withStat {
                tree.writeStat(of: child, to: &connection.output)
                try requireLimits(connection, visits)
            }
            connection.output.writeInt32(list.withData ? Int32(chosen.count) : 0)
            for child in chosen where list.withData {
                tree.writeData(of: child, to: &connection.output)
                try requireLimits(connection, visits)
            }
        }
        if list.watch { watch(list.path, in: .child, watcher(connection)) }
        metrics.recordRead(list.path.bytes.rawSpan, connection.output.count - start)
    }

    /// Writes the readable znodes below a path, level by level, up to the client's limit.
    private func writeDescendants(
        _ reader: inout JuteReader, _ connection: Connection, _ visits: inout Int
    ) throws(ErrorCode) {
        guard let path = try? reader.readPath(), let limit = try? reader.readInt32() else {
            throw .marshallingError
        }
        guard let root = tree.find(path) else { throw .noNode }
        try requireRead(root, connection)
        let countMax = Int(UInt32(bitPattern: limit)), start = connection.output.count
        connection.output.writeInt32(0)
        var found = [root], next = 0
        while next < found.count, found.count <= countMax {
            for child in try children(of: found[next], connection, &visits)
            where found.count <= countMax && (try? requireRead(child, connection)) != nil {
                found.append(child)
                connection.output.writeBuffer(tree.path(of: child).bytes)
                try requireLimits(connection, visits)
            }
            next += 1
        }
        connection.output.replaceInt32(at: start, with: Int32(found.count - 1))
    }
}

/// A `filteredList` or a `listWithData`.
private struct ListRequest {
    let type: OpCode
    let path: Path
    let watch: Bool
    /// Whether the client wants only ephemeral children or only the others; nil for all.
    let wantsEphemerals: Bool?
    let withStat: Bool
    let withData: Bool

    init(_ type: OpCode, from reader: inout JuteReader) throws(JuteError) {
        self.type = type
        path = try reader.readPath()
        watch = try reader.readBool()
        let kind = try reader.readByte()
        guard kind <= 2 else { throw .invalidValue }
        wantsEphemerals = kind == 0 ? nil : kind == 2
        withStat = type == .listWithData ? try reader.readBool() : false
        withData = type == .listWithData ? try reader.readBool() : false
    }
}
