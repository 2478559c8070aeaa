import AviaryMutants
import AviaryRecords
import DequeModule
import Quorum
import Tree

// One holder of a lock: a client stops hearing from its server before any leader can delete its ephemeral
// znodes. `SessionLease` has the rule. Only connections that may own such znodes keep a lease.

extension Replica {
    /// Begins the lease of a connection that continues a session.
    ///
    /// The handshake ends only after the leader has confirmed this moment.
    func beginLease(_ connection: Connection) {
        guard settings.quorum != nil, !Mutant.leaseMissing.isOn else { return }
        connection.lease = SessionLease(
            timeout: connection.timeout, now: now.monotonicMilliseconds)
    }

    /// Begins the lease of a connection that asks for its first ephemeral znode.
    ///
    /// The touch reaches the leader before the write. So the commit of that znode confirms it.
    func beginLease(beforeWriteOf connection: Connection) {
        guard settings.quorum != nil, !connection.isLocal else { return }
        if let lease = connection.lease,
            lease.isFresh(at: now.monotonicMilliseconds) || mayOwnEphemerals(connection)
        {
            return
        }
        beginLease(connection)
        peer?.touch(connection.session, timeout: connection.timeout)
        peer?.reportTouches()
    }

    /// Plans the confirmation of a touch that the tracker or the peer has just got.
    func renewLease(_ connection: Connection) {
        guard let due = connection.lease?.touch(now: now.monotonicMilliseconds) else { return }
        leases.touched.append(connection.id)
        leases.nextQuestion = min(
            leases.nextQuestion, max(due, leases.lastQuestion + LeaseRenewals.gap))
        watchLease(connection)
    }

    /// Asks the leader to confirm all touches since the last question.
    func askAboutLeases() {
        leases.nextQuestion = .max
        var touches: [(connection: ConnectionID, touch: Int64)] = []
        for id in exchange(&leases.touched, with: []) {
            guard let connection = clients[id], keepsLease(connection),
                let touch = connection.lease?.ask()
            else { continue }
            touches.append((id, touch))
        }
        guard !touches.isEmpty else { return }
        leases.lastQuestion = now.monotonicMilliseconds
        ask(.touches(touches))
    }

    func ask(_ question: LeaseRenewals.Question) {
        leases.questions.append(question)
        peer?.confirmTouches()
    }

    /// Handles the answer to the oldest question.
    func touchesConfirmed() {
        switch leases.questions.popFirst() {
        case .touches(let touches):
            for (id, touch) in touches {
                guard let connection = clients[id] else { continue }
                if connection.lease?.confirm(touch, now: now.monotonicMilliseconds) == false {
                    endLease(connection)
                } else if connection.owedBytes > 0 {
                    output.mark(connection)
                }
            }
        case .handshake(let id):
            if let connection = clients[id] { continueSession(connection) }
        case nil: break
        }
    }

    /// Returns whether the output of a connection may leave now.
    @inline(__always)
    func leaseAllowsOutput(_ connection: Connection) -> Bool {
        connection.lease?.isFresh(at: now.monotonicMilliseconds) ?? true
            || allowsLateOutput(connection)
    }

    @inline(never)
    private func allowsLateOutput(_ connection: Connection) -> Bool {
        guard connection.state == .established, mayOwnEphemerals(connection) else { return true }
        let canWait = !connection.owesEnough && !Mutant.lateAnswersSent.isOn
        let verdict = connection.lease?.judgeLateOutput(
            canWait: canWait, now: now.monotonicMilliseconds)
        if verdict == .close { endLease(connection) } else { watchLease(connection) }
        return verdict == .send
    }

    /// Closes the connections whose leases have run out.
    func checkLeases() {
        let time = now.monotonicMilliseconds
        guard leases.nextCheck <= time else { return }
        leases.nextCheck = .max
        var due: [Connection] = []
        for connection in clients.unordered {
            guard let closingTime = connection.lease?.closingTime else { continue }
            if closingTime <= time { due.append(connection) } else { watchLease(connection) }
        }
        due.sorted { $0.id < $1.id }.forEach(endLease)
        leases.nextCheck = max(leases.nextCheck, time + LeaseRenewals.gap)
    }

    private func watchLease(_ connection: Connection) {
        leases.nextCheck = min(leases.nextCheck, connection.lease?.closingTime ?? .max)
    }

    private func endLease(_ connection: Connection) {
        guard keepsLease(connection) else { return }
        logClosing(
            connection, "lease",
            "session \(connection.session) has ephemeral znodes, and may expire soon. Its client "
                + "is silent, or this server reaches no leader with a majority")
        reset(connection)
    }

    /// Removes the lease of a connection that needs none; returns whether it needs one.
    private func keepsLease(_ connection: Connection) -> Bool {
        if mayOwnEphemerals(connection) { return true }
        connection.lease = nil
        if connection.owedBytes > 0 { output.mark(connection) }
        return false
    }

    /// Whether the session has ephemeral znodes, or a write under way that could create one.
    private func mayOwnEphemerals(_ connection: Connection) -> Bool {
        connection.state == .establishing || tree.hasEphemerals(of: connection.session)
            || !connection.outstanding.isEmpty || !connection.predecessorWrites.isEmpty
            || connection.predecessorEnd > lastZxid
    }
}

extension Replica {
    /// Gives the clients that this server is about to disconnect more time to reach a server, once.
    ///
    /// A later expiry never makes a second holder of a lock.
    package func prolongSessions(by milliseconds: Int32, _ now: Moment) {
        self.now = now
        for connection in clients.sorted
        where connection.state == .established && !connection.isLocal {
            let timeout = Int32(clamping: Int(connection.timeout) + Int(milliseconds))
            if isPrimary {
                _ = sessions.tracker.touch(
                    connection.session, timeout: timeout, now: now.monotonicMilliseconds)
            } else {
                peer?.touch(connection.session, timeout: timeout)
            }
        }
        peer?.reportTouches()
        settle()
    }
}
