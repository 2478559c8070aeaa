import AviaryJute
import AviaryRecords
import DequeModule
package import Quorum
package import Storage
import Tree

// The quorum peer's connection to the rest of the server. Its events come from the driver. Its
// effects go to the disk, the tree, the clients, or back to the driver.

extension Replica {
    /// Returns a number for a connection between servers that the driver has accepted.
    package func newLink() -> LinkID { peer?.newLink() ?? LinkID(0) }

    /// Handles a peer that has dialed the election port.
    package func electionAccepted(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.electionAccepted(link, now: $1) }
    }
    /// Handles a successful dial to an election port.
    package func electionDialed(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.electionDialed(link, now: $1) }
    }
    /// Handles a failed dial to an election port.
    package func electionDialFailed(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.electionDialFailed(link, now: $1) }
    }
    /// Handles bytes from an election port, cut at any place.
    package func electionReceived(_ link: LinkID, _ bytes: RawSpan, _ now: Moment) {
        tell(now) { $0?.electionReceived(link, bytes, now: $1) }
    }
    /// Handles the end of a link between election ports.
    package func electionClosed(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.electionClosed(link, now: $1) }
    }

    /// Handles a learner that has dialed the quorum port, or an observer that has dialed the port
    /// for observers.
    package func quorumAccepted(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.quorumAccepted(link, now: $1) }
    }
    /// Handles a successful dial to the leader.
    package func quorumDialed(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.quorumDialed(link, now: $1) }
    }
    /// Handles a failed dial to the leader.
    package func quorumDialFailed(_ link: LinkID, _ now: Moment) {
        tell(now) { $0?.quorumDialFailed(link, now: $1) }
    }
    /// Handles bytes from a quorum port, cut at any place.
    package func quorumReceived(_ link: LinkID, _ bytes: RawSpan, _ now: Moment) {
        if !hold.isActive { hold.heardAt = now.monotonicMilliseconds }
        tell(now) { $0?.quorumReceived(link, bytes, now: $1) }
    }
    /// Handles the end of a link between quorum ports.
    package func quorumClosed(_ link: LinkID, _ now: Moment) {
        endTransfer(on: link)
        tell(now) { $0?.quorumClosed(link, now: $1) }
    }

    /// Handles the next piece of the log that `readLog` asked for.
    ///
    /// `isLast` marks the last piece.
    package func logRead(_ link: LinkID, _ entries: [LogEntry], isLast: Bool, _ now: Moment) {
        let proposals = entries.map { Proposal(zxid: $0.zxid, bytes: $0.bytes) }
        tell(now) { $0?.logRead(link, proposals, isLast: isLast, now: $1) }
    }
    /// Handles a `readLog` effect that the disk cannot perform.
    package func logReadFailed(_ link: LinkID, _ reason: LogRange.Refusal, _ now: Moment) {
        tell(now) { $0?.logReadFailed(link, reason.description, now: $1) }
    }

    /// Passes an event to the peer with the current time, then performs everything that follows.
    private func tell(_ now: Moment, _ event: (inout QuorumPeer?, Int64) -> Void) {
        self.now = now
        event(&peer, now.monotonicMilliseconds)
        settle()
    }

    /// The latest time for the next call of `hitDeadline`, in monotonic milliseconds; nil if none
    /// is needed.
    package var nextDeadline: Int64? {
        var earliest = min(peer?.nextDeadline ?? .max, leases.nextDeadline, hold.nextCheck)
        if treePoll.isInDoubt, role != .looking { earliest = min(earliest, treePoll.nextQuestion) }
        if isPrimary {
            earliest = min(
                earliest, sessions.tracker.nextDeadline ?? .max, reaper.nextDeadline ?? .max)
        }
        earliest = min(
            earliest, sessions.local.nextDeadline ?? .max, silent.nextDeadline ?? .max,
            leaderless.nextDeadline ?? .max, slowRequests.nextDeadline ?? .max,
            transferDeadline ?? .max, delayed.nextDeadline ?? .max, chores.nextDeadline ?? .max)
        return earliest == .max ? nil : earliest
    }

    /// Records that the driver's timer has fired `delay` milliseconds late.
    package func timerFired(lateBy delay: Int64, _ now: Moment) {
        if delay >= FailoverTimes.stall {
            peer?.stalled(for: delay, now: now.monotonicMilliseconds)
        }
    }

    /// Does everything that is due at this time.
    package func hitDeadline(_ now: Moment) {
        self.now = now
        renewDelayedSessions()
        continueTransfers()
        updateTreeLimit()
        peer?.askForMemory(now: now.monotonicMilliseconds)
        peer?.allowTime(forEphemerals: tree.ephemeralCount)
        peer?.hitDeadline(now: now.monotonicMilliseconds)
        checkLeases()
        pollDigests()
        markCommits()
        if hold.nextCheck <= now.monotonicMilliseconds { checkHold() }
        expireSessions()
        expireLocalSessions()
        closeSilentConnections()
        noticeEndOfWaiting()
        enterReadOnlyMode()
        reap()
        continueChores()
        reportSlowRequests()
        settle()
        if case .leading = role, let peer { events.noteLearners(peer.learnersInStep, now) }
    }

    /// Performs all effects of the last event, until none is left.
    func settle() {
        appendBatch()
        if leases.nextQuestion <= now.monotonicMilliseconds { askAboutLeases() }
        while role != .failed, let effects = peer?.takeEffects(), !effects.isEmpty {
            for effect in effects where role != .failed {
                do throws(StorageError) { try perform(effect) } catch { failed(error) }
            }
        }
        if role == .looking, let peer {
            stopwatch.looked(peer.status.phase, now: now.monotonicMilliseconds, metrics)
        }
        if hold.isActive, peer?.prospect != hold.prospect { checkHold() }
        if output.run != nil { endRun() }
        if load.hasWaiting { releaseThrottled() }
        continueSnapshot()
    }

    private func perform(_ effect: QuorumEffect) throws(StorageError) {
        switch effect {
        case .persistAcceptedEpoch(let epoch): try disk.persist(acceptedEpoch: epoch)
        case .persistCurrentEpoch(let epoch): try disk.persist(currentEpoch: epoch)
        case .persistFirstEpoch(let epoch): try disk.persist(firstEpoch: epoch)
        case .persistFounding(let founding): try disk.persist(founding)
        case .persistMemberLists(let text): try disk.persist(memberLists: text)
        case .append(let proposals):
            if !isPrimary {
                // An observer gets only commits.
                if case .observing = role {
                } else {
                    metrics.add(.learnerProposalReceivedCount, proposals.count)
                }
                received(proposals)
            }
            appendToLog(proposals.map { LogEntry(zxid: $0.zxid, bytes: $0.bytes) })
        case .flushLog: try disk.flush()
        case .truncateLog(let zxid): try truncateLog(to: zxid)
        case .reloadDatabase: try reloadDatabase()
        case .loadSnapshot(let stream, let zxid): loadSnapshot(stream, zxid)
        case .loadSnapshotPart(let part): loadSnapshot(part: part)
        case .extendSnapshot(let proposals): extendSnapshot(proposals)
        case .saveSnapshot(let zxid): try saveSnapshot(zxid)
        case .keepDivergedHistory(let last): try rejectHistory(as: .init(.diverged, last))
        case .sendSnapshot(let link, _): beginTransfer(on: link)
        case .readLog(let link, let start, let end):
            emit(.readLog(link, after: start, through: end, bytesMax: logReadSizeMax(for: link)))
        case .readMoreLog(let link): emit(.readMoreLog(link))
        case .stopReadingLog(let link): emit(.stopReadingLog(link))
        case .electionDial(let link, let id, let place): emit(.electionDial(link, id, place))
        case .electionSend(let link, let bytes): emit(.electionSend(link, bytes))
        case .electionClose(let link): emit(.electionClose(link))
        case .quorumListen(let listens): emit(.quorumListen(listens))
        case .observersListen(let listens): emit(.observersListen(listens))
        case .quorumDial(let link, let id, let place): emit(.quorumDial(link, id, place))
        case .quorumSend(let link, let bytes): send(bytes, on: link)
        case .quorumClose(let link):
            endTransfer(on: link)
            emit(.quorumClose(link))
        case .membershipProposed(let membership): emit(.membershipProposed(membership))
        case .membershipCommitted(let membership):
            installConfiguration(membership)
            // Leaders that run Apache ZooKeeper accept such ids. Refusing them here would only stop
            // this server.
            if let refusal = ServerID.refusal(of: membership.members.map(\.id)) {
                log(.warning, "The ensemble has agreed on its members, but \(refusal)")
            }
            load.countMax = Replica.outstandingMax(settings, membership)
            emit(.membershipCommitted(membership))
        case .note(let text, let isWarning): log(isWarning ? .warning : .info, text)
        case .alarm(let text): log(.error, text)
        case .fatal(let code, let reason): fail(code, reason)
        default: performRequest(effect)
        }
    }

    private func performRequest(_ effect: QuorumEffect) {
        switch effect {
        case .deliver(let proposal): deliver(proposal)
        case .roleChanged(let role): roleChanged(role)
        case .forwarded(let link, let request): _ = order(request, from: link)
        case .sessionsTouched(_, let touches):
            for touch in touches {
                hurryExpiry(of: touch.session)
                _ = sessions.tracker.touch(
                    touch.session, timeout: touch.timeout, now: now.monotonicMilliseconds)
            }
        case .revalidateAsked(let link, let session, let timeout):
            if session != .none { metrics.add(.revalidateCount) }
            move(session, to: .learner(link), timeout: timeout)
        case .revalidated(let session, let isValid): revalidated(session, isValid: isValid)
        case .sessionLeft(let session): left(session)
        case .syncCompleted: syncCompleted()
        case .touchesConfirmed: touchesConfirmed()
        case .digestReported(let report, let server): received(report, from: server)
        default: break
        }
    }

    /// Handles a write or sync as the leader, and returns the zxid of a write.
    ///
    /// `link`: the learner that has forwarded it; nil for a client of this server.
    func order(_ request: ForwardedRequest, from link: LinkID?) -> Zxid? {
        if request.type == .sync {
            if isInOwnEpoch { peer?.answerSync(link) }
            return nil
        }
        guard let owner = owner(behind: link) else { return nil }
        var reader = JuteReader(request.body.rawSpan)
        do throws(JuteError) {
            let write = try WriteRequest(type: request.type, from: &reader)
            return propose(
                write, type: request.type, session: request.session, xid: request.cxid,
                credentials: request.identities, owner: owner)
        } catch {
            // The learner waits for a result, so this failure needs a transaction too.
            return propose(error: .marshallingError, session: request.session, xid: request.cxid)
        }
    }

    private func syncCompleted() {
        guard let sync = awaited.takeSync(), let connection = clients[sync.connection] else {
            return
        }
        guard !sync.isOurs else { return predecessorsEnded(connection) }
        let index = connection.outstanding.firstIndex {
            if case .sync(_, isDone: false) = $0.kind { true } else { false }
        }
        guard let index else { return }
        accounting.begin(now)
        connection.outstanding[index].completeSync()
        answerReady(connection)
    }

    private func roleChanged(_ new: QuorumRole) {
        stopwatch.roleChanged(now: now.monotonicMilliseconds)
        if new == .looking { beginHold() } else if !hold.isActive { closeAllSessions() }
        leases = LeaseRenewals(nextCheck: leases.nextCheck)
        leaveReadOnlyMode()
        writes.removeAll()
        reaper.stop()
        chores.endRole()
        preparation.pending = PendingChanges()
        switch new {
        case .looking:
            role = .looking
            scheduleReadOnlyMode()
        case .following(let leader): role = .following(leader)
        case .observing(let leader): role = .observing(leader)
        case .leading(let epoch):
            role = .leading(epoch)
            database.begin(epoch)
            sessions.trackAll(now: now.monotonicMilliseconds)
            reaper.start(now: now.monotonicMilliseconds)
        }
        treePoll.changedRole(isLearner: role != .looking && !isPrimary)
        // The history taken over may end with an older configuration.
        installConfiguration(membership)
        preparation.room = TreeRoom()
        updateTreeLimit()
        if role != .looking {
            database.caughtUp()
            // An observer without a log has saved no snapshot.
            former.label = nil
            reportUnknownACLs()
            stopwatch.took(role, now: now.monotonicMilliseconds, metrics)
        }
        events.noteRole(role, now)
        awaitNewPasswords()
        log(.info, roleDescription)
        guard new != .looking else { return }
        endHold()
        awaited.forgetWrites()
        endWaiting()
    }

    private var roleDescription: String {
        switch role {
        // If the disks of a majority are lost, this line shows which server has the newest data.
        case .looking:
            "LOOKING, the last transaction here is 0x\((peer?.lastLogged ?? lastZxid).hex)"
        case .leading(let epoch): "LEADING, epoch \(epoch)"
        case .following(let leader): "FOLLOWING, leader is server \(leader)"
        case .observing(let leader): "OBSERVING, leader is server \(leader)"
        case .standalone: "serving alone"
        case .failed: "failed"
        }
    }
}
