import AviaryJute
public import AviaryRecords
import NIOCore

// Watches that stay until they are removed, and the removal of any watch.

extension ZooKeeperClient {
    /// Watches a znode, and returns a sequence of its changes.
    ///
    /// The watch covers the znode and the list of its children; with `recursive` it covers the znode
    /// and all znodes below it. The znode need not exist. The watch ends when the task that reads
    /// the sequence is cancelled, or when the program no longer refers to the sequence.
    ///
    /// ```swift
    /// for try await event in try await client.watch("/config", .recursive) {
    ///     print(event.kind, event.path)
    /// }
    /// ```
    ///
    /// To follow the data of a znode, read it after this call and again after each event, also after
    /// `changesMissed`.
    public func watch(
        _ path: Path, _ mode: WatchMode = .persistent
    ) async throws(ZooKeeperError) -> WatchEvents {
        let (stream, continuation) = AsyncStream.makeStream(of: WatchEvent.self)
        let publisher = WatchPublisher(path, continuation)
        let watched = absolute(path)
        let token = WatchToken()
        let watch = NewWatch(
            kind: mode.intent, path: watched, watcher: { publisher.publish($0) },
            onRemoval: { publisher.finish() }, token: token)
        let driver = driver
        continuation.onTermination = { _ in
            driver.loop.execute { driver.endWatch(mode.intent, at: watched, token) }
        }
        let request = AddWatchRequest(path: watched, mode: mode.request)
        _ = try await call(.addWatch, path: path, watch: watch) { request.write(to: &$0) }
        return WatchEvents(stream, publisher) { [self] () throws(ZooKeeperError) in
            try throwEnd()
        }
    }

    /// Throws the reason why the session has ended; returns if the client has closed it.
    private func throwEnd() throws(ZooKeeperError) {
        switch status.state {
        case .expired: throw ZooKeeperError(.sessionExpired)
        case .authFailed: throw ZooKeeperError(.authFailed)
        case .connecting, .connected, .connectedReadOnly, .closed: return
        }
    }

    /// Adds a watch that stays until it is removed or the session ends.
    ///
    /// The client sets the watch again on each server that it connects to. Events go to the
    /// listeners of the session (`events`). The watch covers the znode and the list of its children;
    /// with `recursive` it covers the znode and all znodes below it. A server does not report changes
    /// that happen while the client has no connection.
    public func addWatch(
        _ path: Path, mode: WatchMode
    ) async throws(ZooKeeperError) {
        let watched = absolute(path)
        let request = AddWatchRequest(path: watched, mode: mode.request)
        let watch = NewWatch(kind: mode.intent, path: watched)
        _ = try await call(.addWatch, path: path, watch: watch) { request.write(to: &$0) }
    }

    /// Removes this session's watches on a znode.
    ///
    /// Throws `noWatcher` if the session has no such watch. With `alsoOffline` the client removes
    /// its watches also when no server can be reached: it then does not set them again on the next
    /// server. Without `alsoOffline` the call throws `connectionLoss` in this case.
    public func removeWatches(
        _ path: Path, _ kind: WatchKind = .any, alsoOffline: Bool = false
    ) async throws(ZooKeeperError) {
        try check(path)
        let watched = absolute(path)
        var writer = JuteWriter()
        kind.request(for: watched).write(to: &writer)
        let body = writer.copyBytes()
        _ = try await answered(path: path) { driver, id, waiter in
            driver.removeWatches(
                id, kind, at: watched, body, alsoOffline: alsoOffline, waiter: waiter)
        }
    }
}
