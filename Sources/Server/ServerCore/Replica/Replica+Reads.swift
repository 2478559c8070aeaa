import AviaryJute
import AviaryRecords
import Configuration
import Tree

// Reads are answered from this server's own tree, without intermediate copies: the path is looked
// up in the receive buffer, and the data is copied once, into the connection's output.

extension Replica {
    /// Answers a read, or sends its error.
    func answerRead(
        _ xid: Xid, _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection,
        since: Int64
    ) {
        let request = copy reader
        defer { if choice.isPending { traceRead(type, request, connection) } }
        if connection.dialect == .keeper,
            answerKeeperRead(xid, type, &reader, connection, since: since)
        {
            return
        }
        // The common reads have the lowest opcodes, so one comparison separates them from the rare
        // ones.
        if type.rawValue > OpCode.getChildren2.rawValue {
            return answerRareRead(xid, type, &reader, connection, since: since)
        }
        let start = connection.output.beginReply(xid, zxid: lastZxid, .ok)
        do throws(ErrorCode) {
            try writeRead(type, &reader, connection)
        } catch {
            connection.output.truncate(to: start)
            _ = connection.output.beginReply(xid, zxid: lastZxid, error)
        }
        connection.output.endFrame(start)
        answered(type, since: since, zxid: lastZxid, from: start, connection)
    }

    func writeRead(
        _ type: OpCode, _ reader: inout JuteReader, _ connection: Connection
    ) throws(ErrorCode) {
        switch type {
        case .getData:
            try readZnode(&reader, connection, watch: .data) { index, output in
                tree.writeData(of: index, to: &output)
                tree.writeStat(of: index, to: &output)
            }
        case .exists: try readExists(&reader, connection)
        case .getChildren:
            try readZnode(&reader, connection, watch: .child, unsent: Stat.size) { index, output in
                tree.writeChildren(of: index, to: &output)
            }
        case .getChildren2:
            try readZnode(&reader, connection, watch: .child) { index, output in
                tree.writeChildren(of: index, to: &output)
                tree.writeStat(of: index, to: &output)
            }
        case .getACL: try readACL(&reader, connection)
        default: break
        }
    }

    func watcher(_ connection: Connection) -> WatcherID {
        WatcherID(connection.id.rawValue)
    }

    /// Answers a read with a path and a watch flag.
    ///
    /// The znode must exist and be readable.
    private func readZnode(
        _ reader: inout JuteReader, _ connection: Connection, watch registry: WatchRegistry,
        unsent: Int = 0,
        _ write: (ZnodeIndex, inout JuteWriter) -> Void
    ) throws(ErrorCode) {
        let (path, wantsWatch) = try pathAndWatch(&reader)
        guard let index = tree.find(path) else { throw .noNode }
        try requireRead(index, connection)
        var advertised: [UInt8]?
        if wantsWatch {
            let watched = Path(Array(copying: path))
            watch(watched, in: registry, watcher(connection))
            if registry == .data, watched == Preparation.configurationPath {
                advertised = advertisedMembers(to: connection)
            }
        }
        let start = connection.output.count
        if let advertised {
            var stat = tree.stat(of: index)
            stat.dataLength = Int32(advertised.count)
            connection.output.writeBuffer(advertised)
            stat.write(to: &connection.output)
        } else {
            write(index, &connection.output)
        }
        measureRead(path, index, registry, connection.output.count - start + unsent)
    }

    /// Returns `/zookeeper/config` for a client that watches it; nil if it gets the stored text.
    ///
    /// Tools that change or examine the members read without a watch, and need the stored text.
    private func advertisedMembers(to connection: Connection) -> [UInt8]? {
        guard let stored = database.membership else { return nil }
        let address = AddressCredential.text(of: connection.address)
        let shown = settings.keys.advertisedAddresses.shown(
            stored, isLocal: address.hasPrefix("127.") || address == "0:0:0:0:0:0:0:1",
            usesTLS: connection.isSecure, isPortUnified: settings.keys.isClientPortUnified)
        return shown == stored ? nil : Array(shown.text.utf8)
    }

    func requireRead(
        _ index: ZnodeIndex, _ connection: Connection
    ) throws(ErrorCode) {
        if tree.isPublic(index) { return }
        let acl = tree.acl(of: index)
        try access.require(.read, acl: acl, credentials: connection.credentials)
    }

    /// Answers an `exists`.
    ///
    /// The watch is set even if the znode does not exist: the client waits for its creation.
    private func readExists(
        _ reader: inout JuteReader, _ connection: Connection
    ) throws(ErrorCode) {
        let (path, wantsWatch) = try pathAndWatch(&reader)
        let index = tree.find(path)
        if index == nil, Path(Array(copying: path)).containsNUL { throw .badArguments }
        if let index { try requireRead(index, connection) }
        if wantsWatch { watch(Path(Array(copying: path)), in: .data, watcher(connection)) }
        guard let index else { throw .noNode }
        tree.writeStat(of: index, to: &connection.output)
        metrics.recordRead(path, path.byteCount + Stat.size)
    }

    private func readACL(
        _ reader: inout JuteReader, _ connection: Connection
    ) throws(ErrorCode) {
        guard let span = try? reader.readBufferSpan() else { throw .marshallingError }
        guard let index = tree.find(span) else { throw .noNode }
        let acl = tree.acl(of: index)
        let credentials = connection.credentials
        try access.require([.read, .admin], acl: acl, credentials: credentials)
        let isAdmin = access.allows(.admin, acl: acl, credentials: credentials)
        // A client that edits what it has read must not bring the former entries back.
        let shown = credentials.contains { $0.scheme == "super" } ? acl : acl.withoutNotes
        ACL.writeList(isAdmin ? shown : access.masked(shown), to: &connection.output)
        tree.writeStat(of: index, to: &connection.output)
    }

    @_lifetime(copy reader)
    private func pathAndWatch(
        _ reader: inout JuteReader
    ) throws(ErrorCode) -> (path: RawSpan, watch: Bool) {
        guard let path = try? reader.readBufferSpan(), let watch = try? reader.readBool() else {
            throw .marshallingError
        }
        return (path, watch)
    }
}
