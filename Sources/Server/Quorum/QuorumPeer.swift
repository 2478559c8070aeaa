import AviaryMutants
package import AviaryRecords
import Configuration

/// One server's part in the ensemble: it takes part in elections, then leads or follows, and starts
/// over when that role ends.
///
/// A pure machine with one owner. Every event is a method call with the monotonic time in
/// milliseconds, and all results are in `takeEffects()`. The peer composes three machines that do
/// not know each other: the election, and a leader or a learner.
package struct QuorumPeer {
    /// The state of the peer between two events.
    enum Activity {
        /// The peer was not started, or has stopped permanently.
        case idle
        /// The peer takes part in an election.
        case electing
        /// The peer has a leader machine or a learner machine.
        case serving
        /// The driver writes the rest of the log; an election follows.
        case flushing
        /// The driver reads the database again from disk; an election follows.
        case reloading
    }

    /// The reason in the log for leaving a leader that gives no more signs of life.
    package static let silentLeaderText = "a majority of the voters has heard nothing from it"

    var context: PeerContext
    var election: Election
    var mesh: ElectionMesh
    var leader: Leader?
    var learner: Learner?
    var activity = Activity.idle
    var rollCall = RollCall()
    var joinWatch = JoinWatch()
    var listReports = ListReports()
    /// What the end of the last role has told about the next leader.
    private var parting: (succession: Succession?, lost: ServerID?) = (nil, nil)
    /// The configuration in the last notification, as bytes and decoded; `membership` is nil if
    /// this server cannot read it.
    var lastTold: (text: [UInt8], membership: Membership?)?
    /// The member lists that the disk had at the start.
    private let storedLists: [UInt8]

    /// The settings that the peer was made with.
    package var settings: QuorumSettings { context.settings }

    /// Makes a peer from the history on disk.
    ///
    /// `lastSeen` is a configuration that was proposed and may not be in force. `isReadable` checks
    /// every proposal of a leader before it is logged; the default accepts all bytes, for a state
    /// machine that can read them all.
    package init(
        settings: QuorumSettings, membership: Membership, lastSeen: Membership? = nil,
        history: QuorumHistory, seed: UInt64, isReadable: @escaping ProposalCheck = { _ in true }
    ) {
        self.context = PeerContext(
            settings: settings, history: History(history, settings: settings),
            membership: membership, lastSeen: lastSeen, isReadable: isReadable)
        self.election = Election(me: settings.myID)
        self.mesh = ElectionMesh(me: settings.myID)
        self.storedLists = history.memberLists
        context.health.hasWrongTree = history.isRejected && !Mutant.rejectionForgotten.isOn
    }

    /// Begins the first election.
    package mutating func start(now: Int64) {
        precondition(activity == .idle, "a peer starts once")
        context.now = now
        let inForce = context.committed.version
        if settings.reconfigEnabled, let change = context.history.unreadableChange(after: inForce) {
            let reason =
                "the log has a membership change that this server cannot read: \(change)."
                + " \(PeerContext.unreadableAdvice)"
            return context.effects.add(.fatal(code: 1, reason: reason))
        }
        do {
            try recallLists(storedLists)
        } catch {
            let reason =
                "the file version-2/memberLists in dataDir is damaged: \(error.message)."
                + " Copy it from another server of the ensemble"
            return context.effects.add(.fatal(code: 1, reason: reason))
        }
        look()
        noteFirstStart()
        settle()
    }

    /// Returns the effects collected so far, in order, and forgets them.
    package mutating func takeEffects() -> [QuorumEffect] { context.effects.take() }

    /// Returns a number for a connection that the driver has accepted.
    package mutating func newLink() -> LinkID { context.newLink() }

    /// The configuration in force.
    package var membership: Membership { context.committed }
    /// The newest known configuration: the one in force, or a proposed one.
    package var lastSeenMembership: Membership { context.lastSeen }

    // MARK: Changes of role

    /// Reacts to the results of an event, such as the end of a role or the decision of an election.
    mutating func settle() {
        context.health.disk.update(isDurable: isLogDurable, now: context.now)
        watchJoin()
        learner?.dialIfDue(&context)
        if leader?.hasEnded ?? false || learner?.hasEnded ?? false { leave() }
        if activity == .flushing, isLogDurable || Mutant.looksBeforeFlush.isOn { lookAgain() }
        let reigns = leader?.isEstablished ?? false && !Mutant.formerEpochTold.isOn
        if reigns || learner?.isServing ?? false {
            election.settle(context.history.currentEpoch)
            context.confirmFounding()
            context.outage = Outage()
            if context.lists.isOpen { closeLists() }
        }
        if activity == .electing, election.mayBegin { begin() }
        if activity == .electing { takeDecision() }
        assertExclusiveStates()
    }

    /// It is `mutating` for the same reason as `nextDeadline`.
    private mutating func assertExclusiveStates() {
        assert(leader == nil || learner == nil, "a server leads and follows")
        assert((activity == .serving) == (leader != nil || learner != nil), "a role has no machine")
        assert(leader?.hasEnded != true && learner?.hasEnded != true, "an ended role stays")
        assert(
            activity == .serving || context.role == .looking, "clients are served without a role")
        assert(activity == .serving || !joinWatch.isActive, "a server joins without a role")
        assert(activity != .electing || election.state == .looking, "an election has a leader")
        assert(activity != .serving || election.state != .looking, "a server with a role votes")
        assert(
            leader?.signs.haveBegun != true || leader?.isEstablished == true,
            "a winner sends heartbeats before it has a majority")
        assert(
            context.role == .looking || context.outage.cutOffAt == nil,
            "a server serves while it is cut off")
    }

    /// Leaves a role and begins a new election.
    ///
    /// Before that, the whole log becomes durable, and the database is read again if memory holds
    /// more than the disk: a server must vote with exactly the history that it has on disk.
    private mutating func leave() {
        noteEnd()
        noteOutage()
        let memoryIsAhead = learner.map { $0.mustSaveSnapshot || !$0.keepsLog } ?? false
        let succession = leader?.succession ?? learner?.succession
        let lost = learner?.leaderIsGone ?? false ? learner?.leader : nil
        leader?.shutDown(&context)
        learner?.shutDown(&context)
        leader = nil
        learner = nil
        joinWatch.reset()
        if context.role != .looking { context.history.noteCommits() }
        context.change(to: .looking)
        if memoryIsAhead, !Mutant.abortedSnapshotKept.isOn {
            activity = .reloading
            context.effects.add(.reloadDatabase)
            return
        }
        // Nothing waits for the disk: the clients of this server must know at once that it does not serve.
        (activity, parting) = (.flushing, (succession, lost))
    }

    private var isLogDurable: Bool { context.history.durable >= context.history.lastLogged }

    /// Follows the next leader, or begins a new election.
    private mutating func lookAgain() {
        if let succession = parting.succession {
            succeed(succession)
        } else {
            look()
            // A host that is gone does not answer, so the election must not wait for its vote.
            if let lost = parting.lost, context.fires(.lostLeaderSkipped) {
                election.cannotReach(lost, context)
            }
        }
    }

    /// Follows the leader that the configuration change names, without an election.
    private mutating func succeed(_ succession: Succession) {
        election.follow(succession, context)
        mesh.forgetVotes()
        serve(under: succession.leader)
    }

    private mutating func noteEnd() {
        if case .ended(let reason) = leader?.phase {
            context.warn("No longer leading: \(reason.text)")
        } else if let learner, case .ended(let reason) = learner.phase {
            context.warn("No longer following server \(learner.leader): \(reason.text)")
        }
    }

    /// Begins an empty history, after the election has found that the whole ensemble is new.
    private mutating func begin() {
        election.mayBegin = false
        guard !context.history.hasDatabase else { return }
        context.history.begin()
        context.historyProof = .unknown
        context.effects.add(.saveSnapshot(.zero))
        look()
    }

    /// Takes on the role that the election has decided.
    private mutating func takeDecision() {
        guard let chosen = election.takeDecision() else { return }
        serve(under: chosen)
        settle()
    }

    private mutating func serve(under chosen: ServerID) {
        activity = .serving
        rollCall = RollCall()
        joinWatch.isActive = true
        if chosen == settings.myID {
            leader = Leader(&context)
        } else {
            learner = Learner(leader: chosen, isObserver: context.isObserver, context)
        }
    }
}
