import AviaryJute
import AviaryMutants
package import AviaryRecords
import Configuration
import Formats
import Quorum
import Storage
import Tree

// From a write to its transaction, and from the transaction to the tree.

extension Replica {
    /// Proposes the transaction of a write, or of its failure.
    ///
    /// Failures take a zxid too, as in Apache ZooKeeper.
    ///
    /// `owner`: the server through which the request came; nil for the server's own requests.
    /// Returns the zxid of the transaction, which identifies the result; nil if this epoch has no
    /// zxid left.
    @discardableResult
    func propose(
        _ request: WriteRequest, type: OpCode, session: SessionID, xid: Xid,
        credentials: [Identity], owner: SessionOwner?
    ) -> Zxid? {
        hurryExpiry(of: session)
        guard let zxid = takeZxid() else { return nil }
        preparation.pending.willPrepare(over: tree)
        let context = Preparation.Context(
            tree: tree, zxid: zxid, time: now.wallMilliseconds, session: session,
            credentials: credentials,
            ephemeralRefusal: owner == nil ? nil : ephemeralRefusal(session),
            membership: membershipState(for: request))
        var body: TransactionBody
        var isEarlyError = false
        do throws(ErrorCode) {
            try checkSession(session, type, request, owner)
            body = try preparation.prepare(request, context)
        } catch {
            body = .error(error)
            isEarlyError = true
        }
        if case .reconfig = body {
            peer?.requireDisk(now: now.monotonicMilliseconds)
            // The leader may have resigned instead.
            guard isInOwnEpoch else { return nil }
            log(.info, "Proposing the reconfig \(zxid) for \(administrator(credentials))")
        }
        if let exceeded = preparation.exceededQuota { noteExceeded(exceeded) }
        if let path = preparation.pathWithoutRoom.take() { noteNoRoom(for: path) }
        let header = TransactionHeader(
            session: session, cxid: xid, zxid: zxid, time: context.time,
            type: isEarlyError ? .error : body.type)
        var transaction = Transaction(header: header, body: body)
        if settings.keys.digestEnabled, !isEarlyError, body.admitsDigest {
            transaction.digest = preparation.digest
        }
        propose(transaction)
        return zxid
    }

    private func membershipState(for request: WriteRequest) -> MembershipState? {
        guard case .reconfig = request, let peer else { return nil }
        return MembershipState(
            committed: peer.membership, lastSeen: peer.lastSeenMembership,
            voterCountMin: settings.keys.standaloneEnabled ? 2 : 1, canActivate: peer.canActivate,
            handOver: { [now] successor, keepsMembers in
                self.peer?.handOver(
                    to: successor, keepsMembers: keepsMembers, now: now.monotonicMilliseconds)
                    ?? false
            },
            explain: { [self] reason in
                // Every client can cause these, so each text counts as one source.
                let text = PlainText.shortened(reason, to: 600)
                repeatedLines.line("reconfig", from: text, now: now.monotonicMilliseconds, text)
                    .map { log(.warning, $0) }
            })
    }

    /// Whether the peer still leads the epoch of this server's role; its effects can be waiting.
    var isInOwnEpoch: Bool { role == .leading(nextZxid.epoch) }

    private func takeZxid() -> Zxid? {
        let zxid = nextZxid
        guard role == .standalone || role == .leading(zxid.epoch) else { return nil }
        return zxid.counter != .max ? zxid : rollOver() ? nextZxid : nil
    }

    private var nextZxid: Zxid {
        if role == .standalone { return writes.lastZxid.next }
        return peer?.nextZxid ?? .zero
    }

    private func propose(_ transaction: Transaction) {
        let zxid = transaction.header.zxid
        let bytes = transaction.encoded
        statistics.proposed(bytes.count)
        metrics.add(.prepProcessorRequestQueued)
        metrics.add(.outstandingChangesQueued)
        if role == .standalone {
            writes.append(transaction, bytes)
        } else {
            writes.keep(transaction)
            metrics.add(.proposalCount)
            peer?.propose(Proposal(zxid: zxid, bytes: bytes), now: now.monotonicMilliseconds)
        }
    }

    /// Handles an epoch whose zxids are used up.
    ///
    /// Returns whether there is a next zxid now.
    ///
    /// In an ensemble the leadership ends, and the next election
    /// begins a new epoch. A standalone server continues with the next epoch.
    private func rollOver() -> Bool {
        guard role == .standalone else {
            peer?.endLeadership(
                .noZxidLeft, now: now.monotonicMilliseconds)
            return false
        }
        writes.lastZxid = writes.lastZxid.epoch.next.start
        return true
    }

    private func checkSession(
        _ session: SessionID, _ type: OpCode, _ request: WriteRequest, _ owner: SessionOwner?
    ) throws(ErrorCode) {
        guard let owner else { return }
        if case .createSession(let timeout) = request {
            sessions.track(session, timeout: timeout, now: now.monotonicMilliseconds).owner = owner
            return
        }
        guard let tracked = sessions.tracker[session] else {
            if sessions.local[session] != nil && owner == .local { return }
            if isForeignLocal(session) { return }
            throw .sessionExpired
        }
        guard !tracked.isClosing else { throw .sessionExpired }
        if let known = tracked.owner, known != owner, !Mutant.movedSessionServed.isOn {
            throw .sessionMoved
        }
        tracked.owner = owner
        if type == .closeSession { tracked.isClosing = true }
    }

    /// Standalone only: appends the proposed transactions to the log, many at once.
    func appendBatch() {
        guard !writes.batch.isEmpty else { return }
        appendToLog(writes.batch)
        writes.batchAppended()
    }

    /// Handles log entries that have become durable, up to and including `zxid`.
    package func logged(through zxid: Zxid, _ now: Moment) {
        self.now = now
        if role == .standalone {
            while let transaction = writes.takeDurable(through: zxid) { apply(transaction) }
        } else {
            peer?.logged(through: zxid, now: now.monotonicMilliseconds)
        }
        settle()
    }

    /// Applies a committed transaction.
    ///
    /// Watchers are notified before the client that asked for the write.
    func apply(_ transaction: Transaction) {
        let header = transaction.header
        if hold.isActive { prepareAnswer(to: header) }
        accounting.beginAnswer()
        let timeToLiveCount = tree.timeToLiveCount
        let applied = change(by: transaction)
        switch transaction.body {
        case .createSession(let timeout): sessions.created(header.session, timeout: timeout)
        case .closeSession(let ephemerals):
            sessions.ended(header.session)
            peer?.sessionEnded(header.session)
            if settings.keys.isAudited {
                auditEnd(of: header.session, ephemerals ?? applied.deletions)
            }
        default: break
        }
        if isPrimary { trackSession(transaction) }
        measure(transaction)
        measureTimeToLive(transaction.body, applied.result, before: timeToLiveCount)
        compareDigest(transaction)
        if tree.hasLargeZnodes { checkLargeZnodes() }
        if preparation.room.sizeMax != .max { watchGrowth(applied.events) }
        if applied.events.contains(where: { $0.path == AccessPolicy.path }) { readPolicy() }
        fireWatches(applied.events, of: header)
        preparation.pending.applied(header.zxid)
        if !(Mutant.survivorSentAgain.isOn && hold.isActive) { answerWrite(transaction, applied) }
        if header.cxid == .moved, header.type == .error { moved(header) }
    }

    @inline(__always)
    private func change(by transaction: Transaction) -> Applied {
        guard case .closeSession(nil) = transaction.body, !settings.keys.isAudited else {
            return database.apply(transaction)
        }
        // The session has too many ephemerals for a list, and so for events that nobody gets.
        let events = tree.eventsOfEnd(of: transaction.header.session, for: watches)
        var applied = database.apply(transaction, gatheringEvents: false)
        applied.events = events
        return applied
    }

    private func trackSession(_ transaction: Transaction) {
        let session = transaction.header.session
        switch transaction.body {
        case .createSession(let timeout) where sessions.tracker[session] == nil:
            sessions.track(session, timeout: timeout, now: now.monotonicMilliseconds)
        case .closeSession:
            sessions.untrack(session)
            sessionEnded(session)
        default: break
        }
    }

    /// Applies a transaction that the quorum has committed.
    func deliver(_ proposal: Proposal) {
        if let known = writes.take(proposal.zxid) { return apply(known) }
        do throws(JuteError) {
            apply(try Transaction(decoding: proposal.bytes))
        } catch {
            fail(1, "Committed transaction \(proposal.zxid) cannot be read: \(error)")
        }
    }
}

extension Replica {
    /// Proposes a transaction that changes nothing; returns its zxid as `propose` does for a write.
    func propose(error: ErrorCode, session: SessionID, xid: Xid) -> Zxid? {
        guard let zxid = takeZxid() else { return nil }
        let header = TransactionHeader(
            session: session, cxid: xid, zxid: zxid, time: now.wallMilliseconds, type: .error)
        propose(Transaction(header: header, body: .error(error)))
        return zxid
    }
}

extension TransactionBody {
    /// Whether a digest may follow the body.
    ///
    /// After a `closeSession` without a list of paths, a reader would take the digest for that
    /// list.
    fileprivate var admitsDigest: Bool {
        if case .closeSession(nil) = self { false } else { true }
    }
}

extension Applied {
    /// The paths that the transaction deleted, as watchers are told.
    fileprivate var deletions: [Path] {
        events.filter { $0.kind == .deleted }.map(\.path)
    }
}
