import AviaryClient
package import AviaryRecords
package import GuardedCommands
import Messages

/// Follows the changes of a znode, or of a whole subtree, until it is stopped.
///
/// Changes that happen without a connection, or between two sessions, are found by reading all znodes.
package struct ZnodeWatch {
    /// A change, and the data that the znode has now.
    struct News {
        var path: Path
        var change: KnownZnodes.Change
        /// The data; empty if the znode was deleted.
        var data: [UInt8]
    }

    private let path: Path
    private let isRecursive: Bool
    private let source: any SessionSource
    private let context: GuardContext
    private let inbox = ChangeInbox()
    private let stop = StopSign()
    private var known = KnownZnodes()

    package init(
        _ path: Path, isRecursive: Bool, _ source: any SessionSource, _ context: GuardContext
    ) {
        (self.path, self.isRecursive) = (path, isRecursive)
        (self.source, self.context) = (source, context)
    }

    /// Runs a command for each change, or with `isOnce` for the first; returns the exit code of the watch.
    ///
    /// Call this before the program opens any file.
    package mutating func run(
        _ command: [String], includesPresent: Bool, isOnce: Bool
    ) async throws -> Int32 {
        let (relay, source, context, stop) = (SignalRelay(stop), source, context, stop)
        var last: Int32 = 0
        try await run(includesPresent: includesPresent) { news in
            let variables =
                try source.variables + [
                    "AVIARY_PATH=\(news.path)", "AVIARY_EVENT=\(news.change.rawValue)",
                ]
            let code = try await relay.run(command, adding: variables, input: news.data, context)
            guard let code else { return false }
            if code != 0, !isOnce { context.note("the command exited with code \(code)") }
            // A program that is missing will not appear before the next change.
            let isHopeless = code == 126 || code == 127
            if isOnce || isHopeless { last = code }
            // The Ctrl-C that has ended the command was meant for the watch, too.
            return !isOnce && !isHopeless && !stop.isSet && code != 128 + 2
        }
        return last
    }

    /// Calls `handle` for each change, one after the other, until it returns false or the inbox is
    /// stopped.
    ///
    /// With `includesPresent` the znodes that exist now count as created.
    private mutating func run(
        includesPresent: Bool, _ handle: (News) async throws -> Bool
    ) async throws {
        var isFirst = true
        while true {
            guard let (client, addresses) = try await connect(retries: !isFirst) else { return }
            do {
                try await catchUp(client)
                try await client.addWatch(path, mode: isRecursive ? .recursive : .persistent)
                if isFirst {
                    if !includesPresent {
                        for (path, zxid) in try await observe(client) { known.note(path, zxid) }
                    }
                    isFirst = false
                    // No later change can be missed.
                    context.note("watching \(path)")
                    // The watch goes on, because another program may create the znode.
                    if let missing = await LauncherError.missingChroot(of: addresses, client) {
                        context.note("aviary: \(missing)")
                    }
                }
                guard try await follow(client, handle) else { return await client.close() }
            } catch let error as ZooKeeperError {
                if stop.isSet { return await client.close() }
                // Without a session nothing is lost: the next one first reads all znodes.
                let isLost = [.connectionLoss, .sessionExpired].contains(error.code)
                guard isLost, !isFirst else {
                    await client.close()
                    throw LauncherError(error, at: addresses)
                }
            }
            await client.close()
        }
    }

    /// Opens a session; with `retries` it tries until it succeeds.
    ///
    /// Returns nil if the watch is stopped.
    private func connect(
        retries: Bool
    ) async throws -> (client: ZooKeeperClient, addresses: ConnectString)? {
        defer { stop.call { [inbox] in inbox.stop() } }
        while true {
            do {
                inbox.begin()
                let addresses = try source.addresses()
                let client = try await source.connect(
                    addresses, stop, needsChroot: false, onEvent: inbox.receive)
                return (client, addresses)
            } catch {
                if stop.isSet { return nil }
                guard retries else { throw error }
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
                let found = try await observe(client)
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
    private func observe(_ client: ZooKeeperClient) async throws(ZooKeeperError) -> [Path: Zxid] {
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
