import AviaryRecords
import Configuration
import DequeModule

// Limits for clients: too many connections, too much silence, too many requests at once.

extension Replica {
    // MARK: Silence

    /// Returns how long a connection may be silent.
    private func silenceMax(_ connection: Connection) -> Int64 {
        connection.state == .fresh
            ? settings.keys.limits.sessionlessTimeout : Int64(connection.timeout)
    }

    /// Returns when the connection will be closed if no more bytes arrive.
    func silenceDeadline(of connection: Connection) -> Int64 {
        silent.deadline(heardAt: connection.heardAt, timeout: silenceMax(connection))
    }

    func watchSilence(of connection: Connection) {
        connection.heardAt = now.monotonicMilliseconds
        silent.enter(connection.id, at: silenceDeadline(of: connection))
    }

    /// Closes connections that were silent for too long: hanging probes, and connections whose
    /// other side has disappeared without closing them.
    func closeSilentConnections() {
        let time = now.monotonicMilliseconds
        for id in silent.take(now: time) {
            guard let connection = clients[id] else { continue }
            if connection.isHandshakeWaiting { connection.heardAt = time }
            let due = silenceDeadline(of: connection)
            if due > time {
                silent.enter(id, at: due)
            } else {
                if connection.session == .none { metrics.add(.sessionlessConnectionsExpired) }
                if connection.state == .established { reset(connection) } else { close(connection) }
            }
        }
    }

    // MARK: Too many requests at once

    func throttle(_ connection: Connection) {
        pause(connection)
        metrics.add(.requestThrottleWaitCount)
        connection.isThrottled = true
        if connection.throttledAt == nil { connection.throttledAt = now.monotonicMilliseconds }
        load.wait(connection.id)
    }

    /// Reads from paused connections again, the longest waiting first, as far as there is room.
    ///
    /// Each of them may use all the remaining room. The others are then paused again, in order.
    func releaseThrottled() {
        var room = load.room
        while room > 0, let id = load.takeWaiting() {
            guard let connection = clients[id] else { continue }
            connection.isThrottled = false
            resume(connection)
            room -= 1
        }
    }

    /// Whether a request is refused because it had to wait too long.
    func hasWaitedTooLong(_ type: OpCode, _ connection: Connection) -> Bool {
        guard settings.keys.limits.throttledAfter > 0, let since = connection.throttledAt else {
            return false
        }
        return type != .ping && type != .closeSession
            && now.monotonicMilliseconds - since > settings.keys.limits.throttledAfter
    }

    // MARK: Too many bytes at once

    /// Whether a request of this size fits in the limit for large requests, together with those in
    /// progress.
    func hasRoom(forRequestOf size: Int) -> Bool {
        if load.hasRoom(forRequestOf: size) { return true }
        metrics.add(.largeRequestsRejected)
        return false
    }

    // MARK: Requests that wait

    /// Returns the most unanswered requests of one server.
    ///
    /// The setting is for the whole ensemble, so each server gets its share.
    static func outstandingMax(_ settings: ReplicaSettings, _ membership: Membership) -> Int {
        let voters = membership.voters.count
        return max(1, settings.keys.outstandingRequestsMax / (voters > 2 ? voters - 1 : 1))
    }
}
