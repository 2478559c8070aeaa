import AviaryJute
import AviaryMutants
import AviaryRecords
import DequeModule
import Quorum

// Connections outlive the leader. Without one, the server takes no request from them. The next leader's
// history then fires their watches, and answers the writes that have survived. The other writes can
// never commit, so the server sends them again. Where it cannot be sure, it closes the connection.

/// What a server needs to hold its connections between two leaders; times are monotonic milliseconds.
struct ConnectionHold {
    /// The longest hold with a poor prospect: the clients must get time to find another server.
    static let patience: Int64 = 3000

    /// Whether the connections wait for a leader now.
    var isActive = false
    /// The epoch in which this server has served last; nil if that leader has not logged moves.
    var epoch: Epoch?
    /// Whether that leader has resolved the extended writes of ClickHouse.
    var hadExtendedWrites = false
    /// The last bytes on a quorum link, before the hold.
    var heardAt = Int64.min
    var nextCheck = Int64.max
    /// The prospect for which `nextCheck` was computed.
    var prospect = Prospect.open
    /// Leader only: the time until which learners of an earlier release may still hold their connections.
    var othersHoldUntil = Int64.min
}

extension Replica {
    // MARK: The leader is gone

    /// Holds the connections that can outlive the leader, and closes the others.
    func beginHold() {
        outlived.before = applicationCount
        guard hold.epoch != nil else { return closeAllSessions() }
        closeClients { $0.state != .fresh && !canOutliveLeader($0) }
        hold.isActive = true
        peer?.holdConnections(of: hold.epoch)
        checkHold()
    }

    private func canOutliveLeader(_ connection: Connection) -> Bool {
        // The leader has dropped the requests of a session that it was expiring.
        let isExpiring =
            connection.tracked?.isClosing == true
            && connection.outstanding.last?.type != .closeSession
        return connection.state == .established && connection.moveCount <= 0 && !isExpiring
            && connection.predecessorEnd != .endless
            && (connection.dialect != .keeper || hold.hadExtendedWrites)
            && !connection.outstanding.contains { $0.type == .reconfig }
    }

    /// Closes the connections that have waited too long.
    ///
    /// Another leader may count their timeouts already, and each client needs time to find it.
    func checkHold() {
        let time = now.monotonicMilliseconds
        hold.prospect = peer?.prospect ?? .open
        // Apache ZooKeeper keeps its clients through an outage of `syncLimit` ticks.
        let syncTime = settings.quorum.map { $0.tickTime * $0.syncLimit } ?? 0
        hold.nextCheck = stopwatch.roleSince + max(ConnectionHold.patience, syncTime)
        var poorSince: Int64?
        switch hold.prospect {
        case .open: break
        case .poor(let since):
            poorSince = since
            hold.nextCheck = min(hold.nextCheck, since + ConnectionHold.patience)
        case .hopeless(let from, let reason):
            guard time < from else { return giveUpHold(reason) }
            hold.nextCheck = min(hold.nextCheck, from)
        }
        guard time < hold.nextCheck else { return giveUpHold("there is no new leader yet") }
        for connection in clients.sorted where connection.state == .established {
            let timeout = Int64(connection.timeout)
            let end = min(hold.heardAt + timeout / 2, poorSince.map { $0 + timeout / 4 } ?? .max)
            if end > time {
                hold.nextCheck = min(hold.nextCheck, end)
            } else {
                logClosing(
                    connection, "hold",
                    "there is no leader, and its session timeout is too short to wait")
                close(connection)
            }
        }
    }

    /// Closes all held connections.
    func giveUpHold(_ reason: String) {
        guard hold.isActive else { return }
        (hold.isActive, hold.nextCheck) = (false, .max)
        peer?.holdConnections(of: nil)
        let count = clients.unordered.count { $0.state == .established }
        if count > 0 { log(.info, "Client connections closed, because \(reason): \(count)") }
        closeAllSessions()
    }

    /// Handles a tree that changes without events and results.
    func treeWillBeReplaced() {
        if !Mutant.keptThroughSnapshot.isOn { giveUpHold("this server loads its data again") }
    }

    // MARK: The next leader

    /// Gives up unless the log shows each move of a session, and the result of each open write.
    private func requireSuccessor() {
        if let epoch = hold.epoch, peer?.continues(epoch) == true { return }
        giveUpHold(
            peer?.epochOfLoggedMoves == nil
                ? "the new leader does not keep connections"
                : "this server cannot tell what has happened to their requests")
    }

    /// Answers the requests before a write that has survived, because its transaction is applied next.
    ///
    /// Its commit also completes the syncs before it, whose answers were lost.
    func prepareAnswer(to header: TransactionHeader) {
        requireSuccessor()
        guard let connection = clients[header.session], header.zxid > connection.predecessorEnd,
            let write = connection.outstanding.firstIndex(where: \.isWrite), write > 0,
            isResult(header, of: connection.outstanding[write])
        else { return }
        accounting.begin(now)
        for index in 0..<write { connection.outstanding[index].completeSync() }
        answerReady(connection)
    }

    /// Lets the held connections continue, because this server has its new role.
    func endHold() {
        defer { outlived.count(applicationCount) }
        requireSuccessor()
        if !isServing { giveUpHold("a leader serves no clients") }
        let wasActive = hold.isActive
        hold = ConnectionHold(
            epoch: settings.keepsConnections ? peer?.epochOfLoggedMoves : nil,
            hadExtendedWrites: leaderResolvesExtendedWrites, heardAt: now.monotonicMilliseconds)
        guard wasActive else { return }
        peer?.holdConnections(of: nil)
        hold.othersHoldUntil = now.monotonicMilliseconds + ConnectionHold.patience
        let kept = clients.sorted.filter { $0.state == .established && adopt($0) }
        // The commit of an ephemeral znode confirms a lease only if the touch came first.
        peer?.reportTouches()
        for connection in kept {
            for index in connection.outstanding.indices { sendAgain(index, of: connection) }
            if exchange(&connection.waitsForLeader, with: false), !connection.isThrottled {
                resume(connection)
            }
        }
        if !kept.isEmpty { log(.info, "Client connections kept: \(kept.count)") }
    }

    /// Makes a session known in the new role; returns false if the connection had to close.
    private func adopt(_ connection: Connection) -> Bool {
        let session = connection.session, time = now.monotonicMilliseconds
        // The former leader can have lost the upgrade of a local session.
        guard connection.isLocal || sessions.timeouts[session] != nil,
            connection.dialect != .keeper || hold.hadExtendedWrites
        else {
            close(connection)
            return false
        }
        connection.predecessorWrites.removeAll()
        if connection.isLocal {
            sessions.createLocal(session, timeout: connection.timeout, now: time)
            connection.tracked = sessions.local[session]
            return true
        }
        connection.tracked = isPrimary ? sessions.tracker[session] : nil
        connection.tracked?.owner = .local
        connection.touchedAt = nil
        if Mutant.leaseEndsWithLeader.isOn { connection.lease = nil }
        if touch(connection), connection.lease != nil {
            // The former leader has left questions open.
            leases.touched.append(connection.id)
            leases.nextQuestion = time
        }
        return true
    }

    private func sendAgain(_ index: Int, of connection: Connection) {
        guard let request = connection.outstanding[index].sent else { return }
        if request.type == .sync { awaited.expectSync(connection.id, isOurs: false) }
        let zxid = isPrimary ? order(request, from: nil) : nil
        connection.outstanding[index].zxid = zxid
        if !isPrimary { peer?.forward(request) }
    }
}
