import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration
import Quorum
package import Storage
import Tree

// The database as a whole: read at startup, replaced by a leader's snapshot, written to snapshots.

extension Replica {
    /// Reads the database, then starts to serve (standalone) or to look for a leader.
    package func start(_ now: Moment) {
        self.now = now
        do throws(StorageError) {
            let report = try recoverDatabase()
            former.label = try disk.rejection()
            if settings.quorum == nil {
                try startAlone(report)
            } else {
                try startPeer(report)
            }
        } catch {
            failed(error)
        }
        settle()
    }

    /// Gives all sessions their full timeout from now on.
    ///
    /// The driver calls this after long work, because it has not read what the clients have sent meanwhile.
    package func renewSessions(_ now: Moment) {
        self.now = now
        sessions.touchAll(now: now.monotonicMilliseconds)
    }

    private func recoverDatabase() throws(StorageError) -> RecoveryReport {
        let (report, recovered) = try readFiles()
        sessions.replace(by: recovered)
        metrics.record(.startupTxnsLoaded, Int64(report.replayedCount))
        preparation.pending = PendingChanges()
        noteLoggedMembership()
        installConfiguration(membership)
        checkLargeZnodes()
        readPolicy()
        return report
    }

    /// Reports the configuration in the log if it is newer than the one in the files.
    ///
    /// It was proposed, and perhaps came into force before the files were written.
    private func noteLoggedMembership() {
        guard settings.keys.reconfigEnabled, peer == nil, let logged = database.membership,
            logged.version > membership.version
        else { return }
        if let proposed = lastSeenMembership, proposed.version > logged.version,
            Zxid(proposed.version) <= tree.lastProcessed
        {
            return
        }
        lastSeenMembership = logged
        emit(.membershipProposed(logged))
    }

    /// Starts to serve standalone.
    ///
    /// Ephemerals of sessions that no longer exist are deleted: the transaction that closed such a
    /// session was lost with an old log.
    private func startAlone(_ report: RecoveryReport) throws(StorageError) {
        try prepareHistoryForRunningAlone()
        // After a restore, the server takes its epoch from the clock, as the first leader does. It does
        // not write the epoch files, so it cannot bring this epoch into an ensemble with the same data.
        let clock = report.needsEpochOfClock ? Epoch(ofClock: now.wallMilliseconds) : .zero
        let epoch = max(clock, try disk.origin().next)
        if epoch > max(lastZxid.epoch, .zero) { database.begin(epoch) }
        writes.lastZxid = lastZxid
        role = .standalone
        awaitNewPasswords()
        updateTreeLimit()
        events.noteRole(role, now)
        installConfiguration(membership)
        sessions.trackAll(now: now.monotonicMilliseconds)
        reaper.start(now: now.monotonicMilliseconds)
        for owner in tree.ephemeralOwners where sessions.timeouts[owner] == nil {
            propose(
                .closeSession, type: .closeSession, session: owner, xid: Xid(0), credentials: [],
                owner: nil)
        }
        if report.wasEmpty { log(.info, "There were no data files, so this is a new database") }
        reportUnknownACLs()
        log(.info, "serving alone, zxid \(lastZxid), \(tree.nodeCount) znodes")
    }

    private func startPeer(_ report: RecoveryReport) throws(StorageError) {
        guard var quorum = settings.quorum else { return }
        // Without data this server must not begin a new history: perhaps the wrong disk is mounted.
        quorum.mayBegin = report.lastZxid != .none
        if report.wasEmpty, !quorum.mayBegin, !membership.isVoter(quorum.myID) {
            // Every server that joins an ensemble starts without data.
            log(.info, "There is no database yet: the leader will send a copy")
        } else if report.wasEmpty, !quorum.mayBegin {
            log(
                .warning,
                "This server has no data. It does not vote until the leader has sent a copy. (An "
                    + "empty directory is no new database: db.autocreate=false.) If a disk is not "
                    + "mounted: stop the server, mount the disk, start it again")
        } else if report.wasEmpty, membership.voters.count > 1, membership.isVoter(quorum.myID) {
            log(
                .info,
                "This server starts empty. If another one has data, this one votes only after a leader "
                    + "has sent a copy. Until then, the others must be a majority without it")
        }
        var peer = QuorumPeer(
            settings: quorum, membership: membership, lastSeen: lastSeenMembership,
            history: try history(report), seed: seed,
            isReadable: { [unowned self] in receivedProposal($0) })
        peer.start(now: now.monotonicMilliseconds)
        scheduleReadOnlyMode()
        self.peer = peer
    }

    /// Returns whether a proposal of the leader is a transaction that this server could read again
    /// at its next start.
    ///
    /// The decoded transaction is kept until the commit.
    private func receivedProposal(_ proposal: Proposal) -> Bool {
        guard let transaction = try? Transaction(decoding: proposal.bytes),
            transaction.header.zxid == proposal.zxid
        else { return false }
        if role != .looking { writes.keep(transaction) }
        return true
    }

    /// Returns the history for the quorum peer.
    ///
    /// A server that never had any data reports `Zxid.none`: it neither votes nor leads in an
    /// ensemble that has a history.
    private func history(_ report: RecoveryReport) throws(StorageError) -> QuorumHistory {
        let epochs = try disk.startEpochs(
            lastZxid: max(report.lastZxid, .zero),
            isOnlyVoter: membership.voters == [settings.server])
        let isFresh =
            report.lastZxid <= .zero && epochs.accepted == .zero && epochs.current == .zero
        var history = QuorumHistory(
            lastLogged: isFresh ? .none : report.lastZxid,
            committedLog: report.recent.map { Proposal(zxid: $0.zxid, bytes: $0.bytes) },
            aheadThrough: database.aheadThrough,
            acceptedEpoch: epochs.accepted, currentEpoch: epochs.current)
        (history.committed, history.marks) = (report.committed, database.recoveredMarks)
        history.isRejected = former.label != nil && history.lastLogged != .none
        if !isFresh { history.memberLists = try disk.memberLists() }
        let origin = try disk.origin()
        (history.firstEpoch, history.lowestNextEpoch) = (origin.first, origin.next)
        if report.needsEpochOfClock {
            history.restoredClock = now.wallMilliseconds - now.monotonicMilliseconds
        }
        return history
    }

    /// Handles a failed write of the log or of the membership: the server must acknowledge nothing
    /// more.
    package func diskFailed(_ error: StorageError, _ now: Moment) {
        self.now = now
        failed(error)
    }

    /// Cuts the log.
    ///
    /// If the tree has none of the removed transactions, it stays, and so do the connections.
    func truncateLog(to zxid: Zxid) throws(StorageError) {
        let time = now.monotonicMilliseconds
        try disk.flush()
        let outcome: TruncationOutcome
        do throws(StorageError) {
            outcome = try disk.truncate(to: zxid, keepsFormer: needsCopy)
        } catch {
            throw explained(error)
        }
        switch outcome {
        case .truncated(let history):
            if let history { announce(history) }
            if peer?.tailTruncated(to: zxid, now: time) != true { try reloadDatabase() }
        case .needsSnapshot: peer?.truncationRefused(now: time)
        }
    }

    /// Discards the database in memory and reads it from disk again.
    func reloadDatabase() throws(StorageError) {
        treeWillBeReplaced()
        abandonSnapshot()
        try disk.flush()
        let report = try recoverDatabase()
        if !isReadOnly { scheduleReadOnlyMode() }
        peer?.databaseReloaded(try history(report), now: now.monotonicMilliseconds)
    }

    /// Loads a part of the leader's snapshot; until its end, no client may read the tree.
    func loadSnapshot(part: [UInt8]) {
        rememberTreeTop()
        if !database.isPartial {
            treeWillBeReplaced()
            abandonSnapshot()
            if isReadOnly { closeAllSessions() }
            leaveReadOnlyMode()
        }
        database.load(part: part)
    }

    /// Replaces the database by the leader's snapshot.
    func loadSnapshot(_ stream: [UInt8], _ zxid: Zxid) {
        rememberTreeTop()
        treeWillBeReplaced()
        abandonSnapshot()
        let loaded = database.load(stream, through: zxid)
        treePoll.replacedTree()
        if let problem = loaded.problem {
            log(.error, "The leader's snapshot cannot be read: \(problem)")
        }
        sessions.replace(by: loaded.sessions)
        preparation.pending = PendingChanges()
        installConfiguration(membership)
        checkLargeZnodes()
        readPolicy()
        peer?.snapshotLoaded(loaded.isComplete, now: now.monotonicMilliseconds)
    }

    /// Applies the transactions that belong to the leader's snapshot, as if the snapshot contained
    /// them.
    func extendSnapshot(_ proposals: [Proposal]) {
        treeWillBeReplaced()
        // A truncation could not take these changes out of a snapshot with an earlier name.
        abandonSnapshot()
        do throws(UnreadableTransaction) {
            sessions.replace(by: try database.extend(sessions.timeouts, by: proposals))
            checkLargeZnodes()
            readPolicy()
        } catch {
            // The quorum peer checked that the proposals are readable when they arrived.
            fail(1, "Transaction \(error.zxid) cannot be read")
        }
    }

    /// The most bytes of log to send to a learner.
    ///
    /// A snapshot is the better choice beyond that.
    ///
    /// The limit is relative to the database in memory: the newest snapshot on disk may be older,
    /// even from when the database was empty.
    func logReadSizeMax(for link: LinkID) -> Int64 {
        let factor = settings.quorum?.snapshotSizeFactor ?? 0
        guard factor > 0 else { return .max }
        // A learner that holds connections would lose them by a snapshot.
        let holds =
            now.monotonicMilliseconds < hold.othersHoldUntil
            || peer?.learner(on: link)?.holdsConnections == true
        let least: Int64 = holds ? 16 << 20 : 0
        return max(least, Int64(Double(database.snapshotSize) * factor))
    }

    /// Writes the membership to `/zookeeper/config`, with its version as the zxid.
    ///
    /// While this server looks for a leader, a newer configuration from its history stays there. A
    /// snapshot taken at that time must contain it, because nothing else would record the change.
    /// Read-only clients then see that configuration, as they see all data that is logged and
    /// perhaps not committed.
    func installConfiguration(_ new: Membership) {
        events.noteMembers(membership, new, now)
        membership = new
        if role == .looking, settings.keys.reconfigEnabled,
            database.membership?.version ?? 0 > membership.version
        {
            return
        }
        database.install(new, now)
    }
}

extension RecoveryReport {
    /// Whether the history ends with its restoration, and has no epoch from the clock yet.
    ///
    /// A history that all servers have got at once has one.
    fileprivate var needsEpochOfClock: Bool {
        guard let last = recent.last.flatMap({ try? Transaction(decoding: $0.bytes) })?.header
        else { return false }
        return last.cxid == .restored && last.zxid.epoch < Epoch(ofClock: last.time)
    }
}
