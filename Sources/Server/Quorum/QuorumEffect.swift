package import AviaryRecords

/// The role of a server, as its clients see it.
package enum QuorumRole: Equatable, Sendable {
    /// The server has no leader yet and serves no clients.
    case looking
    /// This server leads this epoch, and a quorum has taken over its history.
    case leading(Epoch)
    /// This server votes, follows this leader and has everything that the leader had committed.
    case following(ServerID)
    /// This server does not vote, follows this leader and has everything that the leader had
    /// committed.
    case observing(ServerID)
}

/// An order of a quorum peer to its driver.
///
/// `takeEffects()` returns an ordered list. The driver completes each effect before it begins the
/// next, and all of them before it passes the next event to the peer. If an effect on the disk
/// fails (an epoch, a flush, an append), the server must stop: no later effect may be performed.
package enum QuorumEffect: Equatable, Sendable {
    // Disk.

    /// Writes the promise not to follow a leader of a lower epoch; durable when the effect
    /// completes.
    case persistAcceptedEpoch(Epoch)
    /// Writes the epoch whose leader's history this server now has; durable when the effect
    /// completes.
    case persistCurrentEpoch(Epoch)
    /// Writes the epoch with which the ensemble was recovered; durable when the effect completes.
    case persistFirstEpoch(Epoch)
    /// Writes the founding of the history; durable when the effect completes.
    case persistFounding(Founding)
    /// Writes the fixed member lists that count after a restart; durable when the effect completes.
    case persistMemberLists([UInt8])
    /// Appends proposals to the log in this order, without waiting for the disk. `logged(through:)`
    /// reports when they are durable.
    case append([Proposal])
    /// Blocks until everything appended is durable. After this effect, `logged(through:)` may
    /// report the present end of the log, but no earlier position.
    case flushLog
    /// Blocks and cuts the log: keeps exactly the transactions up to `to`, sets the rest aside,
    /// reads the database again if it holds more, and then calls `databaseReloaded`. A failure is
    /// fatal. If `tailTruncated` returns true, the database can stay as it is.
    ///
    /// If the disk cannot go back to `to`, the driver changes nothing and calls
    /// `truncationRefused`. Always the last effect of its list.
    case truncateLog(to: Zxid)
    /// Blocks, discards the database in memory, reads it again from disk and then calls
    /// `databaseReloaded`. Always the last effect of its list.
    case reloadDatabase
    /// Discards the database in memory for the first part of a stream, and loads each part. Then
    /// `loadSnapshot` follows with the rest, or `reloadDatabase`.
    case loadSnapshotPart([UInt8])
    /// Blocks, replaces the database in memory by this stream (from the sessions to "BenWasHere")
    /// and then calls `snapshotLoaded`. Always the last effect of its list.
    case loadSnapshot([UInt8], zxid: Zxid)
    /// Applies proposals to memory only, without events, as a start would.
    case extendSnapshot([Proposal])
    /// Blocks and saves a durable snapshot of the database in memory, at its present zxid. Log
    /// segments that a restart would replay over the snapshot are moved away.
    case saveSnapshot(Zxid)
    /// Writes that the leader has another history than the one that ends with `last`; durable when the
    /// effect completes. Only an operator may delete the files that the next `saveSnapshot` sets aside.
    case keepDivergedHistory(last: Zxid)
    /// Sends the present tree on this quorum link, before all later packets of the link. If that
    /// takes long, `snapshotAdvanced` reports the progress.
    case sendSnapshot(LinkID, zxid: Zxid)

    /// Reads the durable transactions after `after` and up to `through` from the log on disk,
    /// without blocking other work. The driver answers with `logRead` for the first piece, or with
    /// `logReadFailed`.
    ///
    /// The driver should fail when sending the whole database is cheaper.
    case readLog(LinkID, after: Zxid, through: Zxid)
    /// Reads the next piece, once everything sent on this link has left. The driver answers with
    /// `logRead` or `logReadFailed`.
    case readMoreLog(LinkID)
    /// Stops reading the log for this link.
    case stopReadingLog(LinkID)

    // The election port. The driver always listens on it.

    /// Dials a server's election port. The driver answers with `electionDialed` or
    /// `electionDialFailed`.
    case electionDial(LinkID, ServerID, Endpoint)
    case electionSend(LinkID, [UInt8])
    /// Closes the link after everything sent has left. The peer needs no more events of this link.
    case electionClose(LinkID)

    // The quorum port.

    /// Starts or stops listening on this server's quorum port.
    case quorumListen(Bool)
    /// Starts or stops listening on this server's port for observers. The driver reports their
    /// connections with `quorumAccepted`, like those of a leader's learners.
    case observersListen(Bool)
    /// Dials the quorum port of the leader, or the observer port of a follower. The driver answers
    /// with `quorumDialed` or `quorumDialFailed`.
    case quorumDial(LinkID, ServerID, Endpoint)
    case quorumSend(LinkID, [UInt8])
    /// Closes the link after everything sent has left. The peer needs no more events of this link.
    case quorumClose(LinkID)

    // The state machine.

    /// Applies a committed transaction to the tree and answers the client. Each is delivered once,
    /// in zxid order.
    case deliver(Proposal)
    /// Changes the role. The server serves clients in every role but `.looking`.
    case roleChanged(QuorumRole)

    // Requests of learners, for the leader.

    /// A write or sync of a learner's client, in the order in which the learner sent it.
    case forwarded(LinkID, ForwardedRequest)
    /// The learner's clients that were active since its last report.
    case sessionsTouched(LinkID, [SessionTouch])
    /// Asks whether this session may move to the learner. The replica answers with
    /// `answerRevalidate`.
    case revalidateAsked(LinkID, SessionID, timeout: Int32)

    // Answers of the leader, for a learner.

    /// The leader's answer to `revalidate`.
    case revalidated(SessionID, isValid: Bool)
    /// The session moves to an observer that this follower serves. No more requests may be
    /// forwarded for a client of this server that still uses the session.
    case sessionLeft(SessionID)
    /// The oldest sync of this server's clients is complete.
    case syncCompleted
    /// The answer to the oldest call of `confirmTouches`.
    case touchesConfirmed
    /// Another server tells the digest of its tree.
    case digestReported(DigestReport, by: ServerID)

    // Changes of the membership, if `reconfigEnabled` allows them.

    /// A configuration was proposed and is not in force yet; it is written to `.dynamic.next`.
    case membershipProposed(Membership)
    /// A configuration is in force; it is written to `.dynamic.<version>` and to
    /// `/zookeeper/config`.
    case membershipCommitted(Membership)

    /// Writes a line to the server's log, as a warning if the operator may have to act.
    case note(String, isWarning: Bool)
    /// Writes an error to the server's log; the server goes on.
    case alarm(String)
    /// Stops the server with this exit code.
    case fatal(code: Int32, reason: String)
}

/// A client that was active on a learner.
package struct SessionTouch: Equatable, Sendable {
    /// The client's session.
    package var session: SessionID
    /// Its timeout in milliseconds.
    package var timeout: Int32

    /// The size of one touch in a packet, in bytes.
    static let size = 12
    /// The largest list that a learner may send in one packet, in bytes.
    ///
    /// Apache ZooKeeper's servers put all their clients into one packet, and hardly ever have more
    /// than a million.
    static let listSizeMax = 16 << 20

    /// Makes a touch of `session`.
    package init(session: SessionID, timeout: Int32) {
        self.session = session
        self.timeout = timeout
    }
}

/// The state of the quorum, for the four letter words and the metrics.
package struct QuorumStatus: Equatable, Sendable {
    /// The phase, in the words of Apache ZooKeeper's `mntr`.
    package enum Phase: String, Sendable {
        case election, discovery, synchronization, broadcast
    }

    /// The role that clients see.
    package var role: QuorumRole
    /// How far the server has come on the way to that role.
    package var phase: Phase
    /// The leader this server leads, follows or is joining.
    package var leader: ServerID?
    /// Learners only: the server that brings this one up to date, the leader or an observer master.
    package var master: ServerID?
    /// The highest epoch that this server has promised to follow.
    package var acceptedEpoch: Epoch
    /// The epoch of the last leader whose history this server has taken over.
    package var currentEpoch: Epoch
    /// The zxid of the last transaction in the log.
    package var lastLogged: Zxid
    /// The zxid of the last transaction that was applied to the tree.
    package var lastCommitted: Zxid
    /// Leader only: the number of voters that have its history.
    package var syncedFollowers: Int
    /// Leader only: the number of followers without a vote that have its history.
    package var syncedNonVotingFollowers: Int
    /// Leader or observer master only: the number of observers that have its history.
    package var syncedObservers: Int
    /// Leader only: the number of connected learners that are not synchronized yet.
    package var pendingLearners: Int
    /// Leader only: the number of proposals that are not committed yet.
    package var outstandingProposals: Int
    /// Leader only: the number of syncs that wait for a commit or for the proof of leadership.
    package var pendingSyncs = 0
    /// Learners only: when the leader was last heard, in milliseconds of the monotonic clock.
    package var leaderHeard: Int64?
    /// What tells the leader's ensemble from others: its name, or the number of its founding.
    package var leaderEnsemble: String?
}
