/// A deliberate bug.
///
/// The simulator must detect each of them.
///
/// Most of these bugs were found in other implementations. Only builds with the setting `MUTANTS`
/// contain them: debug builds other than `make quick`, and that of `make mutants`. There a mutant
/// is on only in the task that has set `current`. In all other builds `isOn` is a constant `false`,
/// and the optimizer removes the bug. Documentation/Internals/MUTANTS.md says how to try them.
package enum Mutant: String, CaseIterable, Sendable {
    // MARK: Elections and epochs
    /// Elections and synchronization ignore the epoch when they compare histories.
    case epochsIgnored
    /// A leader takes over although a follower has newer history.
    case olderHistoryLeads
    /// Servers vote with the last delivered transaction, not with the last logged one.
    case votesWithDelivered
    /// A server begins an election before its log is synced.
    case looksBeforeFlush
    /// A server without a database votes as if it had an empty one.
    case emptyServerVotes
    /// A server does not write an accepted epoch to disk.
    case promiseForgotten
    /// A server does not write its current epoch to disk.
    case epochForgotten
    /// A learner follows a leader with an older epoch than the accepted one.
    case staleEpochFollowed
    /// Half of the voters count as a quorum.
    case halfIsQuorum
    /// All servers count for a quorum, also those that have no vote.
    case strangersCount
    /// A server believes every caller that names the id of a member.
    case cloneJoins
    /// A server believes such a caller while nothing answers at the member's address.
    case cloneReplacesAbsent
    /// Servers with the data of different foundings elect and follow each other.
    case leftoverJoins
    /// A joining server always replaces another one with its id.
    case twinReplaces
    /// A server ignores another member list, although its holders are a majority of it.
    case rivalListIgnored
    /// An election needs no majority of the last leader's member list.
    case lastListForgotten
    /// A member list stops counting with its holders, although they have had a later leader.
    case rivalEpochForgotten
    /// A server knows no other member list after a restart.
    case storedListsIgnored
    /// A member list stops counting although servers that were not heard may still have it.
    case silentHolderIgnored
    /// A server ignores the member list of a voter that votes for an added server.
    case addedCandidateIgnored
    /// Servers without data count as holders of their member list.
    case emptyHoldersCount
    /// A server follows a leader with another member list only on the word of its own majority.
    case otherListNotFollowed
    /// A server waits for stopped servers that the operator has removed from its member list.
    case removedServersAwaited
    /// A leader announces the epoch from before its election, its followers the current one.
    case formerEpochTold

    // MARK: Synchronization
    /// A learner acknowledges NEWLEADER before the leader's history is on disk.
    case historyAcknowledgedEarly
    /// A learner writes the leader's history to its log only after UPTODATE.
    case historyLoggedLate
    /// A learner acknowledges NEWLEADER when the history is appended but not synced.
    case historyNotFlushed
    /// A learner acknowledges proposals before NEWLEADER.
    case acknowledgedOutOfOrder
    /// A snapshot stays in memory although no NEWLEADER followed it.
    case abortedSnapshotKept
    /// A learner writes the new epoch to disk before the history of this epoch.
    case epochBeforeHistory
    /// A learner keeps transactions in its log that the leader does not have.
    case truncationIgnored
    /// A truncation keeps snapshots that contain truncated transactions.
    case snapshotSurvivesTruncation
    /// A server omits transactions from its recent history that it received by synchronization.
    case recentHistoryWithHole
    /// UPTODATE also delivers transactions that are not committed yet.
    case pendingDelivered
    /// A learner ignores commits that arrive during synchronization.
    case pendingCommitsIgnored
    /// A leader serves clients before a quorum has its history.
    case establishedAlone
    /// A leader sends live proposals and commits to a learner only after it has acknowledged the
    /// history.
    case registeredLate
    /// A leader sends NEWLEADER before the history.
    case newLeaderFirst
    /// A leader sends uncommitted proposals as history, so that learners treat them as committed.
    case outstandingAsHistory
    /// A learner that is too far behind for the leader's memory receives only what is in memory.
    case beginningLeftOut
    /// Transactions that were truncated from the log stay in memory.
    case memoryNotCut
    /// A learner does not deliver transactions that it logged under an earlier leader.
    case formerTailForgotten
    /// A learner forgets the zxid of the snapshot that it received.
    case snapshotZxidForgotten

    // MARK: Broadcast
    /// A follower acknowledges a proposal that is appended but not synced.
    case appendAcknowledged
    /// A leader counts its own copy of a proposal before the copy is synced.
    case leaderCountsUnsynced

    // MARK: Changes of the members
    /// A change of members needs only a quorum of the old configuration.
    case changeByOldQuorum
    /// A change of members needs only a quorum of the new configuration.
    case changeByNewQuorum
    /// A new leader offers the committed configuration instead of the newer one in its history.
    case proposedChangeNotOffered
    /// A learner ignores a configuration that is committed during synchronization.
    case activationMissed

    // MARK: Files
    /// The log is never synced.
    case logUnsynced
    /// Recovery does not check the checksums of the log.
    case checksumsIgnored
    /// A failed sync of the log counts as successful.
    case failedSyncPassedOver
    /// A start reads the log from the page cache, which keeps the bytes of a failed sync.
    case pageCacheTrusted
    /// A start does not sync the directories that the process before it has changed.
    case unsyncedNamesTrusted
    /// A directory that cannot be listed counts as empty.
    case failedListingIsEmpty
    /// A snapshot is named after the last logged transaction, but contains only delivered ones.
    case snapshotNamedAhead
    /// A small file is written in place, so that a crash can leave half of it.
    case filesWrittenInPlace
    /// A failed write of an epoch file counts as successful.
    case failedPromisePassedOver
    /// A restart fails if the log contains an epoch that was not written to the epoch file yet.
    case laterHistoryRefused

    /// Voters leave a silent leader after a quarter of the limit.
    case leaderLeftEarly

    // MARK: Sessions and the tree
    /// A server accepts a client that has seen newer transactions than the server.
    case lastSeenIgnored
    /// A server performs writes of a session that has moved to another server.
    case movedSessionServed
    /// Reads of a session do not wait for its earlier writes.
    case readsOvertakeWrites
    /// Pings that wait in the driver do not renew their session.
    case waitingPingsIgnored
    /// Watches that a client sets again do not report changes since its last connection.
    case missedChangesIgnored
    /// The ephemeral znodes of a session stay when it ends.
    case ephemeralsStay

    // MARK: Locks
    /// A server answers the owner of ephemeral znodes as long as it has a role.
    case leaseMissing
    /// A leader confirms sessions without asking a majority.
    case leaseWithoutMajority
    /// A server answers until the lease ends, and relies on closing the connection then.
    case lateAnswersSent
    /// A server keeps a connection through a change of leader, although its session has moved.
    case movedSessionKept
    /// A session continues on another server before its move is committed.
    case moveAnsweredEarly
    /// A server keeps its connections although it has replaced its tree.
    case keptThroughSnapshot
    /// A server sends a write again although it has survived the change of leader.
    case survivorSentAgain
    /// A connection loses its lease at a change of leader.
    case leaseEndsWithLeader

    /// A server that rejoins its leader sends writes again that this leader can still commit.
    case rejoinSendsEarly
    /// A server keeps its tree although a truncation has removed transactions that it has applied.
    case appliedTailKept

    // MARK: Sick servers
    /// A follower takes an outage of its own link for a habit of the leader.
    case ownSilenceLearned
    /// Followers leave a slow leader although their own links are as slow.
    case slowNetworkElects
    /// A former leader gets a snapshot, because it has logged writes that no other server has.
    case formerLeaderReloads
    /// While one voter is cut off, another one leaves the leader for a late heartbeat.
    case lateHeartbeatElects
    /// A hand-over waits until the successor has acknowledged every proposal.
    case handOverAwaitsAll
    /// A server keeps a tree that differs from the majority's.
    case wrongTreeKept
    /// A server gives up its tree because one other server has a different one.
    case minorityTreeBelieved

    // MARK: Slips of an operator
    /// A server deletes the transactions that it cuts off.
    case cutEndDeleted
    /// A server deletes its files after the leader has sent a snapshot.
    case replacedHistoryDeleted
    /// A server cuts a log in place although a former history shares the file.
    case sharedLogCut
    /// A server also removes histories that only an operator may delete.
    case divergedHistoryPurged
    /// A server raises no alarm if the leader lacks proposals of its own epoch.
    case ownEpochCutSilently
    /// A server cuts its log before it has compared it with the leader's history.
    case cutBeforeComparison
    /// A server raises no alarm if the leader lacks transactions that it has seen committed.
    case commitsCutSilently
    /// A server takes equal zxids for equal transactions, whatever the marks of their epochs say.
    case marksIgnored
    /// A server raises no alarm if the leader's marks pass its commits over.
    case passedCommitsCut
    /// A server keeps no copy of a log whose end the leader lacks.
    case missingEndDeleted
    /// A server keeps a copy of a log that the leader has.
    case containedHistoryCopied
    /// A server keeps every copy for which there is no proof.
    case cutsPileUp
    /// A standalone server continues an epoch under the mark of that epoch's leader.
    case standaloneKeepsMarks
    /// A restart lets a server lead with a history that it has rejected.
    case rejectionForgotten
    /// A learner serves clients while its tree differs from the leader's.
    case doubtedTreeServed
    /// A learner whose tree differs waits until a majority answers.
    case absentVoterAwaited
    /// A server raises no alarm if the top of the leader's tree cannot have come from its own.
    case otherTreeTakenSilently
    /// Empty servers do not vote for a server that has run standalone.
    case standaloneRefused
    /// Empty servers that have begun for a server with data are candidates themselves.
    case emptyServersStand
    /// A majority of empty servers begins a history, although the first start needs all voters.
    case emptyMajorityBegins

    // MARK: A lost majority
    /// A recovery continues with the first disk that can be read, not with the best one.
    case anyDiskRecovered

    // MARK: Recipes
    /// A holder trusts its session although no server has answered for long.
    case trustUnlimited
    /// A contender that leaves does not look for a znode whose creation got no reply.
    case lostZnodeForgotten
    /// The changes of a counter or a queue leave no receipt.
    case changesWithoutReceipt
    /// A client at a barrier trusts a server that does not know yet that the barrier is closed.
    case laggardTrusted
    /// A copy of the tree is reported while parts of it are still being read.
    case copyReportedEarly

    #if MUTANTS
        /// The mutant that is on in this task.
        @TaskLocal package static var current: Mutant?

        /// Whether the code must behave like this mutant.
        package var isOn: Bool { Mutant.current == self }
    #else
        /// Always false: this build contains no mutants.
        @inlinable package var isOn: Bool { false }
    #endif
}
