import AviaryMutants
package import AviaryRecords

// Events of the quorum port, the disk and the clock. Each event goes to the machine that it
// concerns; then `settle()` checks whether the server's role has changed.

extension QuorumPeer {
    // MARK: Time

    /// The latest time for the next call of `hitDeadline`; nil if there is nothing to wait for.
    ///
    /// The getter is `mutating` although it changes nothing. The driver reads it after every event,
    /// and if the peer is stored in an object, a plain getter would copy the whole peer, with a
    /// retain for each part.
    package var nextDeadline: Int64? {
        mutating get {
            let reign = min(
                leader?.nextDeadline ?? .max, learner?.nextDeadline ?? .max,
                learner?.silenceDeadline(context) ?? .max)
            let earliest = min(
                electionDeadline ?? .max, joinWatch.deadline ?? .max,
                mesh.callers.nextDeadline ?? .max, reign)
            return earliest == .max ? nil : earliest
        }
    }

    /// Handles the passing of time.
    ///
    /// A call that comes too early is harmless.
    package mutating func hitDeadline(now: Int64) {
        if let due = nextDeadline, now - due > context.times.ownPause {
            overslept(now - due, now: now)
        }
        context.now = now
        electionHitDeadline()
        leader?.hitDeadline(&context)
        learner?.hitDeadline(&context)
        compareLinks()
        tellSuspicion()
        settle()
    }

    /// Records that the timer of the driver has fired much too late.
    package mutating func stalled(for time: Int64, now: Int64) {
        context.health.paused(for: time, now: now)
    }

    /// Handles a pause of this process, in milliseconds: the machine slept, or something stopped it.
    ///
    /// The messages of the others may still wait to be read, so the pause is not their silence.
    private mutating func overslept(_ pause: Int64, now: Int64) {
        leader?.overslept(pause, now: now)
        guard let lastHeard = learner?.lastHeard else { return }
        learner?.lastHeard = min(now, lastHeard + pause)
    }

    // MARK: The quorum port

    /// Handles a connection of a learner to our quorum port, or of an observer to our port for
    /// observers; `link` came from `newLink()`.
    package mutating func quorumAccepted(_ link: LinkID, now: Int64) {
        context.now = now
        if leader != nil {
            leader?.accepted(link, &context)
        } else if learner != nil {
            learner?.accepted(link, &context)
        } else {
            context.effects.add(.quorumClose(link))
        }
        settle()
    }

    /// Handles a successful dial to the leader.
    package mutating func quorumDialed(_ link: LinkID, now: Int64) {
        context.now = now
        guard learner?.link == link else {
            context.effects.add(.quorumClose(link))
            return
        }
        learner?.dialed(link, &context)
        settle()
    }

    /// Handles a failed dial to the leader.
    package mutating func quorumDialFailed(_ link: LinkID, now: Int64) {
        context.now = now
        learner?.dialFailed(link, &context)
        settle()
    }

    /// Handles received bytes.
    ///
    /// They may end anywhere within a packet.
    package mutating func quorumReceived(_ link: LinkID, _ bytes: RawSpan, now: Int64) {
        context.now = now
        leader?.received(link, bytes, &context)
        learner?.received(link, bytes, &context)
        settle()
    }

    /// Handles the end of a quorum link, closed by the other side or by the network.
    package mutating func quorumClosed(_ link: LinkID, now: Int64) {
        context.now = now
        leader?.learnerLeft(link, &context)
        learner?.closed(link, &context)
        settle()
    }

    // MARK: The disk

    /// Handles the report that the log is durable up to `zxid`.
    package mutating func logged(through zxid: Zxid, now: Int64) {
        context.now = now
        context.history.becameDurable(through: zxid)
        context.health.synced(now: now)
        leader?.logged(&context)
        learner?.logged(&context)
        settle()
    }

    /// Handles the end of `truncateLog` or `reloadDatabase`; `history` is what the disk holds now.
    package mutating func databaseReloaded(_ history: QuorumHistory, now: Int64) {
        context.now = now
        if activity == .reloading || !Mutant.memoryNotCut.isOn { context.history.reload(history) }
        context.forgetWhatIsNotLogged()
        if activity == .reloading {
            look()
        } else {
            learner?.truncated(&context)
        }
        settle()
    }

    /// Handles the end of `truncateLog`; returns false if the database must be read again.
    package mutating func tailTruncated(to zxid: Zxid, now: Int64) -> Bool {
        context.now = now
        guard learner?.keepsLog == true, context.history.cutTail(after: zxid) else { return false }
        context.forgetWhatIsNotLogged()
        learner?.truncated(&context)
        settle()
        return true
    }

    /// Handles the replacement of a leader's database by another one, which is durable.
    ///
    /// The leadership ends, and the next election uses the new history.
    package mutating func databaseReplaced(_ history: QuorumHistory, now: Int64) {
        context.now = now
        context.outage.mustLead = true
        context.restoredAt = history.lastLogged
        leader?.end(.databaseReplaced)
        context.history.reload(history)
        settle()
    }

    /// Handles a refused `truncateLog`: the disk does not hold the history up to that zxid, and
    /// nothing has changed.
    package mutating func truncationRefused(now: Int64) {
        context.now = now
        // The driver has written the whole log before it looked for the place, and reports that only here.
        context.history.becameDurable(through: context.history.lastLogged)
        learner?.truncationRefused(&context)
        settle()
    }

    /// Handles a piece of the log that `readLog` asked for, in order; `isLast` if it is the end of
    /// the requested range.
    package mutating func logRead(
        _ link: LinkID, _ proposals: [Proposal], isLast: Bool, now: Int64
    ) {
        context.now = now
        leader?.logRead(link, proposals, isLast: isLast, &context)
        learner?.observers?.logRead(link, proposals, isLast: isLast, &context)
        settle()
    }

    /// Handles a failed `readLog`; `reason` is for the server's log.
    package mutating func logReadFailed(_ link: LinkID, _ reason: String, now: Int64) {
        context.now = now
        leader?.logReadFailed(link, reason, &context)
        learner?.observers?.logReadFailed(link, reason, &context)
        settle()
    }

    /// Handles another slice of the snapshot that `sendSnapshot` asked for.
    package mutating func snapshotAdvanced(_ link: LinkID, now: Int64) {
        leader?.snapshotAdvanced(link, now: now)
        learner?.observers?.snapshotAdvanced(link, now: now)
    }

    /// Handles the end of `loadSnapshot`; `succeeded` is false if the stream held no database.
    package mutating func snapshotLoaded(_ succeeded: Bool, now: Int64) {
        context.now = now
        learner?.snapshotLoaded(succeeded, &context)
        settle()
    }
}
