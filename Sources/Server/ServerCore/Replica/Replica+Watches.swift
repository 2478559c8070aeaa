import AviaryJute
import AviaryMutants
import AviaryRecords
import Tree

// Watches: how clients set them without a read, look them up and remove them, and how they fire.
// The watch of a read is set where the read is answered.

extension Replica {
    /// Sets the watches of a reconnected client again.
    ///
    /// Events that the client has missed are sent at once, unless the client may not read the znode.
    /// Its watch ends then too, as if the change had happened while it was connected.
    func receivedSetWatches(
        _ reader: inout JuteReader, _ connection: Connection, hasPersistent: Bool
    ) -> ErrorCode {
        let request = try? SetWatchesRequest(from: &reader, hasPersistent: hasPersistent)
        guard let request, let data = request.dataWatches, let exist = request.existWatches,
            let child = request.childWatches, let persistent = request.persistentWatches,
            let recursive = request.recursiveWatches
        else { return .marshallingError }
        let since = Mutant.missedChangesIgnored.isOn ? .endless : request.relativeZxid
        let watcher = watcher(connection)
        for path in data {
            guard let index = tree.find(path) else {
                notify(connection, .deleted, path)
                continue
            }
            if tree.persistedStat(of: index).mzxid > since {
                notify(connection, .dataChanged, path, of: index)
            } else {
                watch(path, in: .data, watcher)
            }
        }
        for path in exist {
            if let index = tree.find(path) {
                notify(connection, .created, path, of: index)
            } else {
                watch(path, in: .data, watcher)
            }
        }
        for path in child {
            guard let index = tree.find(path) else {
                notify(connection, .deleted, path)
                continue
            }
            if tree.persistedStat(of: index).pzxid > since {
                notify(connection, .childrenChanged, path, of: index)
            } else {
                watch(path, in: .child, watcher)
            }
        }
        // Persistent watches get no event for changes in the meantime: they promise events, not
        // states.
        for path in persistent { addLasting(watcher, path, .persistent) }
        for path in recursive { addLasting(watcher, path, .recursive) }
        return .ok
    }

    private func addLasting(
        _ watcher: WatcherID, _ path: Path, _ mode: AddWatchRequest.Mode
    ) {
        switch mode {
        case .persistent:
            watch(path, in: .data, watcher, .persistent)
            watch(path, in: .child, watcher, .persistent)
        case .recursive: watch(path, in: .data, watcher, .recursive)
        }
    }

    /// Reports a change of a znode that exists, if the client may read it.
    ///
    /// A client could otherwise find out paths with this request (CVE-2026-59739).
    private func notify(
        _ connection: Connection, _ type: TreeEvent.Kind, _ path: Path, of index: ZnodeIndex
    ) {
        let acl = tree.acl(of: index)
        guard access.allows(.read, acl: acl, credentials: connection.credentials) else { return }
        notify(connection, type, path)
    }

    private func notify(_ connection: Connection, _ type: TreeEvent.Kind, _ path: Path) {
        connection.output.writeNotification(
            type: type.rawValue, path: path.repaired, zxid: .none)
        output.mark(connection)
        statistics.packetsSent += 1
    }

    /// Adds a persistent watch.
    ///
    /// The znode need not exist, and the client need not be allowed to read it.
    func addWatch(
        _ reader: inout JuteReader, _ connection: Connection
    ) throws(ErrorCode) {
        guard let request = try? AddWatchRequest(from: &reader), let path = request.path,
            let mode = AddWatchRequest.Mode(rawValue: request.mode)
        else { throw .marshallingError }
        addLasting(watcher(connection), path, mode)
        connection.output.writeInt32(ErrorCode.ok.rawValue)
    }

    /// Looks up the client's own watches of one kind, and removes them if `removing` is true.
    func selectWatches(
        _ reader: inout JuteReader, _ connection: Connection, removing: Bool
    ) throws(ErrorCode) {
        guard let request = try? WatchSelectionRequest(from: &reader), let path = request.path,
            let selection = WatchSelectionRequest.Selection(rawValue: request.type)
        else { throw .marshallingError }
        let data = selection.modes(in: .data)
        let child = selection.modes(in: .child)
        let watcher = watcher(connection)
        var isFound: Bool
        if removing {
            isFound = watches.remove(watcher, path, in: .data, modes: data)
            if watches.remove(watcher, path, in: .child, modes: child) { isFound = true }
        } else {
            isFound =
                !watches.modes(of: watcher, path, in: .data).isDisjoint(with: data)
                || !watches.modes(of: watcher, path, in: .child).isDisjoint(with: child)
        }
        guard isFound else { throw .noWatcher }
    }

    /// Notifies watchers of the changes of a transaction, before the writer gets its reply.
    func fireWatches(_ events: [TreeEvent], of change: TransactionHeader) {
        for event in events {
            let all = watches.fire(event)
            guard !all.isEmpty else { continue }
            metrics.record(event.kind.watchMetric, Int64(all.count))
            account(forNotifications: all.count, of: event.path, by: change)
            checkCrowd(after: event, notified: all.count)
            if let writer = clients[change.session] {
                turns.charge(work: all.count * Work.notification, to: writer.id)
            }
            notify(all, of: event, zxid: change.zxid)
        }
    }
}

extension WatchSelectionRequest.Selection {
    /// The watch modes that this selects in a registry.
    func modes(in registry: WatchRegistry) -> WatchModes {
        switch self {
        case .children: registry == .child ? .standard : []
        case .data: registry == .data ? .standard : []
        case .any: .any
        case .persistent: .persistent
        case .recursive: registry == .data ? .recursive : []
        }
    }
}
