import AviaryClient
import AviaryJute
import AviaryRecords

/// Follows the changes of a znode, or of a whole subtree, for as long as it is wanted.
///
/// Changes that happen without a connection, or between two sessions, are found by a look at all znodes.
struct ZnodeWatch {
    /// A change, and the data that the znode has now.
    struct News {
        var path: Path
        var change: KnownZnodes.Change
        /// The data; empty if the znode was deleted.
        var data: [UInt8]
    }

    let options: ClientOptions
    let path: Path
    let isRecursive: Bool
    let inbox: ChangeInbox
    let stop: StopSign
    private var known = KnownZnodes()

    init(
        _ path: Path, isRecursive: Bool, _ options: ClientOptions, _ inbox: ChangeInbox,
        _ stop: StopSign
    ) {
        self.path = path
        self.isRecursive = isRecursive
        self.options = options
        self.inbox = inbox
        self.stop = stop
    }

    /// Calls `handle` for each change, one after the other, until it returns false or the inbox is
    /// stopped.
    ///
    /// With `includesPresent` the znodes that exist now count as created. `begin` is called once, when
    /// no later change can be missed.
    mutating func run(
        includesPresent: Bool, begin: () -> Void, _ handle: (News) async throws -> Bool
    ) async throws {
        var isFirst = true
        while true {
            guard let (client, addresses) = try await connect(isPatient: !isFirst) else { return }
            do {
                try await catchUp(client)
                try await client.addWatch(path, mode: isRecursive ? .recursive : .persistent)
                if isFirst {
                    if !includesPresent {
                        for (path, zxid) in try await look(client) { known.note(path, zxid) }
                    }
                    isFirst = false
                    begin()
                    // The watch goes on, because another program may create the znode.
                    if let missing = await ClientOptions.missingChroot(of: addresses, client) {
                        Program.note("aviary: \(missing)")
                    }
                }
                guard try await follow(client, handle) else { return await client.close() }
            } catch let error as ZooKeeperError {
                if stop.isSet { return await client.close() }
                // Without a session nothing is lost: the next one begins with a look at all znodes.
                let isLost = [.connectionLoss, .sessionExpired].contains(error.code)
                guard isLost, !isFirst else {
                    await client.close()
                    throw ClientOptions.complaint(error, addresses)
                }
            }
            await client.close()
        }
    }

    /// Opens a session; with `isPatient` it tries until it succeeds.
    ///
    /// Returns nil if the watch is stopped.
    private func connect(
        isPatient: Bool
    ) async throws -> (client: ZooKeeperClient, addresses: ConnectString)? {
        defer { stop.call { [inbox] in inbox.stop() } }
        while true {
            do {
                inbox.begin()
                let addresses = try options.addresses()
                let client = try await options.connect(
                    addresses, stop, needsChroot: false, onEvent: inbox.receive)
                return (client, addresses)
            } catch {
                if stop.isSet { return nil }
                guard isPatient else { throw error }
                if await stop.wait(.seconds(1)) { return nil }
            }
        }
    }

    /// Waits until the server has caught up with the leader, or until the watch is stopped.
    ///
    /// Unlike other sessions, a local one begins at a server that may lag behind.
    private func catchUp(_ client: ZooKeeperClient) async throws {
        let sync = Task { [path] in try await client.sync(path) }
        stop.call { [inbox] in
            sync.cancel()
            inbox.stop()
        }
        try await sync.value
    }

    /// Handles changes until the session ends; returns false if the watch is over.
    private mutating func follow(
        _ client: ZooKeeperClient, _ handle: (News) async throws -> Bool
    ) async throws -> Bool {
        while true {
            switch await inbox.next() {
            case .stop: return false
            case .sessionEnded: return true
            case .all:
                let found = try await look(client)
                let changed = found.filter { !known.contains($0.key, $0.value) }.keys
                inbox.add(changed.sorted())
                inbox.add(known.paths.filter { found[$0] == nil }.sorted())
            case .znode(let path):
                guard let news = try await read(path, client) else { continue }
                guard try await handle(news) else { return false }
            }
        }
    }

    /// Returns the change of a znode; nil if it is as before.
    private mutating func read(
        _ path: Path, _ client: ZooKeeperClient
    ) async throws(ZooKeeperError) -> News? {
        var zxid: Zxid?
        var data: [UInt8] = []
        do throws(ZooKeeperError) {
            let found = try await client.getData(path)
            (zxid, data) = (found.stat.mzxid, found.data ?? [])
        } catch {
            // The servers tell no changes of a znode that the user may not read.
            if error.code == .noAuth, path != self.path { return nil }
            guard error.code == .noNode else { throw error }
        }
        guard let change = known.note(path, zxid) else { return nil }
        return News(path: path, change: change, data: data)
    }

    /// Returns the znodes that exist, with the zxids of their data.
    private func look(_ client: ZooKeeperClient) async throws(ZooKeeperError) -> [Path: Zxid] {
        guard isRecursive else {
            guard let stat = try await client.exists(path) else { return [:] }
            return [path: stat.mzxid]
        }
        var found: [Path: Zxid] = [:]
        var left = [path]
        while let path = left.popLast() {
            do throws(ZooKeeperError) {
                let znode = try await client.getChildren(path)
                found[path] = znode.stat.mzxid
                left += znode.children.map { path.appending($0) }
            } catch {
                let isHidden = error.code == .noAuth && path != self.path
                guard error.code == .noNode || isHidden else { throw error }
            }
        }
        return found
    }
}
