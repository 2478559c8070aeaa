import AviaryJute
import AviaryMutants
import AviaryRecords
import DequeModule
package import Quorum

// Connections outlive the leader. Without one, the server takes no request from them. The next leader's
// history then fires their watches, and answers the writes that have survived. The other writes can
// never commit, so the server sends them again. Where it cannot be sure, it closes the connection.

/// What a server needs to hold its connections between two leaders; times are monotonic milliseconds.
struct ConnectionHold {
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
    /// Lets a simulation count the rules of failover, or switch some off.
    package func takePart(in trial: RuleTrial) { peer?.takePart(in: trial) }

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
        guard let limits = peer?.holdLimits else { return giveUpHold(.noLeaderYet) }
        let all = limits.releaseOfAll(start: stopwatch.roleSince)
        (hold.prospect, hold.nextCheck) = (limits.prospect, all.time)
        if limits.fires(all, now: time) { return giveUpHold(all.reason) }
        for connection in clients.sorted where connection.state == .established {
            let own = limits.release(session: Int64(connection.timeout), heardAt: hold.heardAt)
            if limits.fires(own, now: time) {
                logClosing(connection, "hold", own.reason.text)
                close(connection)
            } else {
                hold.nextCheck = min(hold.nextCheck, own.time)
            }
        }
    }

    /// Closes all held connections.
    func giveUpHold(_ reason: EndReason) {
        guard hold.isActive else { return }
        (hold.isActive, hold.nextCheck) = (false, .max)
        peer?.holdConnections(of: nil)
        let count = clients.unordered.count { $0.state == .established }
        if count > 0 { log(.info, "Client connections closed, because \(reason.text): \(count)") }
        closeAllSessions()
    }

    /// Handles a tree that changes without events and results.
    func treeWillBeReplaced() {
        if !Mutant.keptThroughSnapshot.isOn { giveUpHold(.dataReloaded) }
    }

    // MARK: The next leader

    /// Gives up unless the log shows each move of a session, and the result of each open write.
    private func requireSuccessor() {
        if let epoch = hold.epoch, peer?.continues(epoch) == true { return }
        giveUpHold(
            peer?.epochOfLoggedMoves == nil
                ? .leaderKeepsNoConnections
                : .requestsUncertain)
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
        if !isServing { giveUpHold(.leaderServesNobody) }
        let wasActive = hold.isActive
        hold = ConnectionHold(
            epoch: settings.keepsConnections ? peer?.epochOfLoggedMoves : nil,
            hadExtendedWrites: leaderResolvesExtendedWrites, heardAt: now.monotonicMilliseconds)
        guard wasActive else { return }
        peer?.holdConnections(of: nil)
        hold.othersHoldUntil = now.monotonicMilliseconds + FailoverTimes.shortHold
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
