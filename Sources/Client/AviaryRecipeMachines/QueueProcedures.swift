package import AviaryJute
package import AviaryRecords

// A queue is a znode with a numbered child for each item. Other libraries see each other's items only
// with the same names.

/// Appends an item to a queue.
package struct PutProcedure: Procedure {
    let folder: Path
    let prefix: ByteString
    let data: [UInt8]
    let acl: [ACL]
    let folderKind: ZnodeKind
    private var placing: PlaceProcedure?
    private var isCounterChecked = false

    package init(
        folder: Path, prefix: ByteString, data: [UInt8], acl: [ACL],
        folderKind: ZnodeKind = .container
    ) {
        self.folder = folder
        self.prefix = prefix
        self.data = data
        self.acl = acl
        self.folderKind = folderKind
    }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        if !isCounterChecked {
            guard let reply else { return .ask(.exists(folder, watch: false)) }
            // A client that may not read the queue may still be allowed to put items.
            if case .failed(let code) = reply, code != .noAuth { return .fail(code, folder) }
            if case .existence(let stat?) = reply,
                SequenceCounter.next(of: stat) >= SequenceCounter.queueMax
            {
                return .giveUp(.counterUsedUp)
            }
            isCounterChecked = true
        } else if placing != nil {
            let step = placing?.next(reply, session: session)
            if case .done = step { placing = nil } else if let step { return step }
        } else if case .committed = reply {
            return .done(())
        } else if reply == .failed(.noNode) {
            var placing = PlaceProcedure(folder, data: [], acl: acl, folderKind)
            defer { self.placing = placing }
            return placing.next(nil, session: session)
        } else if case .failed(let code) = reply {
            return .fail(code, folder)
        }
        let item = folder.appending(prefix)
        return .commit([.create(item, data: data, acl: acl, .persistentSequential)])
    }
}

/// Removes the first item of a queue and returns its data; waits while there is none.
package struct TakeProcedure: Procedure {
    let folder: Path
    let prefix: ByteString
    let acl: [ACL]
    let folderKind: ZnodeKind
    private var placing: PlaceProcedure?
    /// The items of the last list that may still be there, the last one first.
    private var items: [ByteString] = []
    private var item: (path: Path, data: [UInt8])?
    private var isWatching = false
    /// Whether the server has caught up with the leader since the beginning.
    ///
    /// A server that lags behind may not know the first item yet.
    private var isCaughtUp = false

    package init(folder: Path, prefix: ByteString, acl: [ACL], folderKind: ZnodeKind = .container) {
        self.folderKind = folderKind
        self.folder = folder
        self.prefix = prefix
        self.acl = acl
    }

    package mutating func next(
        _ reply: RecipeReply?, session: SessionID
    ) -> ProcedureStep<[UInt8]> {
        if placing != nil {
            switch placing?.next(reply, session: session) {
            case .ask(let request): return .ask(request)
            case .fail(let code, let path): return .fail(code, path)
            default: placing = nil
            }
            return .ask(.children(folder, watch: isWatching))
        }
        switch reply {
        case .children(let names, _):
            let all = names.filter { $0.bytes.starts(with: prefix.bytes) }
            // The next item can get the same name. A deletion could then hit an item that was not read.
            items = all.filter { !SequenceCounter.isAtEnd(item: $0) }.sorted(by: >)
            if !items.isEmpty { return tryNext() }
            if !all.isEmpty { return .giveUp(.counterUsedUp) }
            if isWatching { return .wait }
            isWatching = true
            return .ask(.children(folder, watch: true))
        case nil where !isCaughtUp:
            isCaughtUp = true
            return .ask(.catchUp(folder))
        case .data(let data, let stat):
            guard let name = items.popLast() else { return tryNext() }
            let path = folder.appending(name)
            item = (path, data)
            return .commit([.delete(path, version: stat.version)])
        case .committed:
            return .done(item?.data ?? [])
        case .failed(.noNode) where items.isEmpty && item == nil:
            // The queue itself does not exist.
            placing = PlaceProcedure(folder, data: [], acl: acl, folderKind)
            return next(nil, session: session)
        case .failed(.noNode), .failed(.badVersion):
            // Another client was faster.
            if item == nil { items.removeLast() }
            return tryNext()
        case .failed(let code): return .fail(code, folder)
        default:
            isWatching = false
            return .ask(.children(folder, watch: false))
        }
    }

    private mutating func tryNext() -> ProcedureStep<[UInt8]> {
        item = nil
        guard let name = items.last else { return .ask(.children(folder, watch: isWatching)) }
        return .ask(.getData(folder.appending(name), watch: false))
    }
}
