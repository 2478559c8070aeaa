// Between two leaders, a new client waits for a moment and is not disconnected.
//
// The clients of a lost leader go to the next server, which has no leader yet.
// A client that is refused everywhere pauses before it tries again, for longer than the ensemble
// has no leader. The server has read nothing from such a waiting connection, so it owes no reply,
// and no old request can arrive late.

extension Replica {
    /// Whether a client must wait.
    ///
    /// If so, the wait begins now.
    func waitsForLeader(_ connection: Connection) -> Bool {
        if hold.isActive, connection.state == .established {
            connection.waitsForLeader = true
            pause(connection)
            return true
        }
        let limit = stopwatch.roleSince + LeaderlessService.patience
        guard connection.state == .fresh, role == .looking, !isServing,
            now.monotonicMilliseconds < limit
        else { return false }
        pause(connection)
        leaderless.wait(until: limit)
        return true
    }

    /// Reads from the waiting clients, because there is a leader or the time is over.
    func endWaiting() {
        guard leaderless.endWaiting() else { return }
        for connection in clients.sorted where connection.state == .fresh { resume(connection) }
    }

    /// Ends the wait of the clients if its time is over.
    func noticeEndOfWaiting() {
        if leaderless.isWaitOver(now: now.monotonicMilliseconds) { endWaiting() }
    }
}
