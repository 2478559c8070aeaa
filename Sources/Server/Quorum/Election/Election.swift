import AviaryMutants
import AviaryRecords

/// Fast leader election, compatible with Apache ZooKeeper: every server sends its vote to all
/// others and adopts better votes, until a quorum agrees.
///
/// A server that is not looking still answers votes. In this way servers that start later find the
/// leader.
struct Election {
    let me: ServerID
    /// The state of this server, as its notifications report it.
    var state = ServerState.looking
    /// The round of this server's election.
    ///
    /// It grows with each election, and to the highest round in a valid vote.
    var round: Int64 = 0
    /// The vote of this server at the start of the election: for itself, if it may lead.
    ///
    /// Otherwise the vote names no leader but carries this server's own history, so that this
    /// server only adopts votes for candidates with at least that history.
    var initial = Vote.none
    /// Whether this server votes: every server with data does.
    ///
    /// Its configuration may be outdated and not list it as a voter. The other servers decide
    /// whether its vote counts.
    var mayVote = false
    /// The present vote of this server.
    var proposal = Vote.none
    /// The vote in the answers to other servers while this server is not looking.
    var current = Vote.none
    /// The votes of this round, by server.
    var received: [ServerID: Vote] = [:]
    /// The votes of servers that have a leader, from any round.
    var settled: [ServerID: Vote] = [:]
    /// Servers that cannot be reached; the election does not wait for their votes.
    var unreachable: Set<ServerID> = []
    /// The voters whose last notification in this election says that they look for a leader.
    var lookers: Set<ServerID> = []
    /// The zxid in the last notification of each that still runs; below zero if it has no data.
    var lastOfLookers: [ServerID: Zxid] = [:]
    /// The vote for a server with data, for which alone this server has begun its empty history.
    var backed: Vote?
    /// The voters that have named no candidate; the election does not wait for them either.
    var sittingOut: Set<ServerID> = []
    /// Set while this server is no candidate; see Election+Candidacy.swift.
    var sitsOutUntil: Int64?
    /// Detects a new ensemble; set while this server has no data.
    var newEnsemble: NewEnsemble?
    /// Whether this server may begin an empty history.
    ///
    /// The peer reads and resets this.
    var mayBegin = false
    /// When the choice of a quorum becomes final.
    private(set) var finalAt: Int64?
    private(set) var resendAt: Int64?
    /// Milliseconds without a new vote of ours after which it is sent again; doubled each time.
    private var resendDelay: Int64 = 0
    /// The elected leader, until the peer takes the decision.
    private(set) var decision: ServerID?
    /// Notifications to send, in order.
    var outgoing: [(to: ServerID, notification: Notification)] = []

    init(me: ServerID) { self.me = me }

    /// Begins an election with the history that this server has on disk.
    mutating func look(_ context: PeerContext) {
        round += 1
        state = .looking
        received = [:]
        settled = [:]
        (unreachable, lookers, sittingOut) = ([], [], [])
        sitsOutUntil = sitOutEnd(context)
        finalAt = nil
        decision = nil
        resendDelay = context.settings.resendDelay.lowerBound
        mayVote = context.history.hasDatabase || Mutant.emptyServerVotes.isOn
        if !mayVote, context.settings.mayBegin, context.committed.isVoter(me) {
            if newEnsemble == nil { newEnsemble = NewEnsemble(context.settings, now: context.now) }
        } else {
            newEnsemble = nil
        }
        initial = .none
        // A server that may have lost its data must not look like one that never had any.
        let isCandidate =
            (mayVote || context.settings.mayBegin) && context.committed.isVoter(me)
            && sitsOutUntil == nil && !context.leavesLeadToCommonVoters
        if isCandidate || mayVote {
            initial = Vote(
                leader: isCandidate ? me : Vote.none.leader, zxid: Election.last(context.history),
                epoch: Int64(context.history.currentEpoch.rawValue), round: round,
                state: .looking, version: Notification.version)
        }
        backIfEmpty(context)
        propose(initial, context)
        count(context)
    }

    /// Returns the last zxid of this server, as its vote reports it.
    private static func last(_ history: History) -> Zxid {
        if Mutant.emptyServerVotes.isOn, !history.hasDatabase { return .zero }
        return Mutant.votesWithDelivered.isOn ? history.delivered : history.lastLogged
    }

    /// Makes `vote` the vote of this server and sends it to all voters.
    mutating func propose(_ vote: Vote, _ context: PeerContext) {
        proposal = vote
        proposal.round = round
        proposal.state = .looking
        proposal.version = Notification.version
        if mayVote, proposal.leader != Vote.none.leader { received[me] = proposal }
        finalAt = nil
        // A server that was cut off may hear of the result only when it asks again.
        if context.outage.cutOffAt != nil, resendDelay > context.settings.resendDelay.lowerBound,
            context.fires(.voteRepeated)
        {
            resendDelay = context.settings.resendDelay.lowerBound
        }
        broadcast(context)
    }

    /// Gives up this server's vote until the next election, because it does not know whose votes
    /// count.
    mutating func abstain(_ context: PeerContext) {
        guard state == .looking, mayVote || newEnsemble != nil else { return }
        mayVote = false
        newEnsemble = nil
        initial = .none
        received[me] = nil
        propose(.none, context)
    }

    /// Sends the present vote to all voters.
    mutating func broadcast(_ context: PeerContext) {
        resendAt = context.now + resendDelay
        for voter in context.everyVoter where voter != me {
            send(proposal, to: voter, context)
        }
    }

    private mutating func send(_ vote: Vote, to server: ServerID, _ context: PeerContext) {
        let notification = Notification(
            state: state, leader: vote.leader, zxid: vote.zxid, round: vote.round,
            epoch: vote.epoch, configuration: context.notedConfiguration,
            ensemble: context.ensembleMark)
        outgoing.append((server, notification))
    }

    // MARK: Notifications

    /// Handles a notification of a server.
    ///
    /// `isFirst`: the first notification on its link. `version`: the version of the configuration
    /// that the server knows.
    mutating func received(
        _ notification: Notification, isFirst: Bool, knowing version: Int64,
        from server: ServerID, _ context: PeerContext
    ) {
        let vote = Vote(notification)
        // Ignore absurd round numbers: no ensemble reaches them, and the next round would overflow.
        guard (-1...Int64.max / 2).contains(vote.round) else { return }
        let voters = context.everyVoter
        guard voters.contains(server) else {
            // A server without a vote only wants to find the leader. While there is none, answer
            // only if it can learn a newer configuration. Otherwise two looking servers that do not
            // count each other as voters would answer each other forever.
            if vote.state == .looking, state != .looking || version < context.committed.version {
                answer(server, round: round, context)
            }
            guard !context.isBackup(server) else { return }
            newEnsemble?.heard(vote, isFirst: isFirst, knowing: version, fromNonVoter: server)
            return checkNewEnsemble(context)
        }
        guard state == .looking else {
            if vote.state == .looking { answer(server, round: current.round, context) }
            return
        }
        noteLooker(vote, server, context)
        if vote.state == .looking, vote.round < round { send(proposal, to: server, context) }
        if newEnsemble?.heard(vote, isFirst: isFirst, from: server) == true {
            requestRepeat(of: vote, from: server, context)
        }
        checkNewEnsemble(context)
        guard voters.contains(vote.leader) else {
            if vote.leader == Vote.none.leader { receivedUndecided(vote, context) }
            return
        }
        switch vote.state {
        case .looking: receivedLooking(vote, from: server, context)
        case .following, .leading:
            receivedSettled(vote, from: server, context)
            guard state == .looking, !isFirst, version == context.committed.version,
                believes(vote, from: server, context), context.fires(.leaderBelieved)
            else { return }
            round = vote.round
            decide(vote, context)
        case .observing: break
        }
    }

    mutating func answer(_ server: ServerID, round: Int64, _ context: PeerContext) {
        var vote = state == .looking ? proposal : current
        vote.round = round
        send(vote, to: server, context)
    }

    /// Makes a looking server send its vote again.
    ///
    /// Every looking server answers a vote of an earlier round at once. A looking server of Apache
    /// ZooKeeper answers no other vote. It repeats its own only after a silence, which doubles up
    /// to a minute and which our votes break.
    private mutating func requestRepeat(
        of vote: Vote, from server: ServerID, _ context: PeerContext
    ) {
        var earlier = proposal
        earlier.round = vote.round - 1
        send(earlier, to: server, context)
        // The present vote follows, because the last vote on a link is sent again on the next one.
        send(proposal, to: server, context)
    }

    private mutating func receivedLooking(
        _ vote: Vote, from server: ServerID, _ context: PeerContext
    ) {
        // Ignore votes of servers without data, and all votes if this server cannot vote.
        guard mayVote, vote.zxid != .none else { return }
        standIfNeeded(against: vote, context)
        let system = QuorumSystem(context.committed)
        if vote.round > round {
            round = vote.round
            received = [:]
            propose(vote.isBetter(than: initial, in: system) ? vote : initial, context)
        } else if vote.round < round {
            return
        } else if vote.isBetter(than: proposal, in: system) {
            propose(vote, context)
        } else if proposal.isBetter(than: vote, in: system) {
            // The peer may have missed our vote while it was not looking. Send it again at once;
            // Apache ZooKeeper's servers only send it again after 200 ms.
            send(proposal, to: server, context)
        }
        received[server] = vote
        unreachable.remove(server)
        count(context)
    }

    /// Makes this server a candidate if it has more history than the peer's candidate and is a
    /// voter only in the proposed configuration, or only in some of the fixed lists.
    ///
    /// In other cases it does not stand, because servers that do not know that configuration cannot
    /// vote for it.
    private mutating func standIfNeeded(against vote: Vote, _ context: PeerContext) {
        guard initial.leader == Vote.none.leader, sitsOutUntil == nil,
            context.everyVoter.contains(me),
            context.lists.others.isEmpty || context.committed.isVoter(me),
            (initial.epoch, initial.zxid) > (vote.epoch, vote.zxid)
        else { return }
        initial.leader = me
        if proposal.leader == Vote.none.leader { propose(initial, context) }
    }

    /// Handles the vote of a peer without a candidate: if its round is later, joins that round and
    /// sends it our vote.
    private mutating func receivedUndecided(_ vote: Vote, _ context: PeerContext) {
        guard mayVote, vote.state == .looking, vote.round > round else { return count(context) }
        round = vote.round
        received = [:]
        propose(initial, context)
        count(context)
    }

    private mutating func receivedSettled(
        _ vote: Vote, from server: ServerID, _ context: PeerContext
    ) {
        if vote.round == round {
            // Version 0 makes `agrees(with:)` compare only the leaders of these votes.
            received[server] = vote
            received[server]?.version = 0
            if follows(vote, by: received, context) {
                decide(vote, context)
                return
            }
        }
        settled[server] = vote
        if follows(vote, by: settled, context) {
            round = vote.round
            decide(vote, context)
        }
    }

    // MARK: Counting

    /// Counts the votes and decides if a quorum agrees with ours and all reachable voters were
    /// heard, or `finalWait` has passed.
    mutating func count(_ context: PeerContext) {
        guard state == .looking, decision == nil, mayVote,
            agree(received, on: proposal, context)
        else {
            finalAt = nil
            return
        }
        let missing = context.everyVoter.filter {
            received[$0] == nil && !unreachable.contains($0) && !sittingOut.contains($0)
        }
        if missing.isEmpty || !context.has(.missingVote) {
            decide(proposal, context)
        } else if let finalAt {
            if context.now >= finalAt, context.fires(.missingVote) { decide(proposal, context) }
        } else {
            finalAt = context.now + FailoverTimes.finalWait
        }
    }

    private mutating func decide(_ vote: Vote, _ context: PeerContext) {
        settle(on: vote, round: round, context)
        decision = vote.leader
    }

    private mutating func settle(on vote: Vote, round: Int64, _ context: PeerContext) {
        if vote.leader == me {
            state = .leading
        } else {
            state = context.isObserver ? .observing : .following
        }
        current = vote
        current.round = round
        current.state = state
        finalAt = nil
        resendAt = nil
    }

    /// Takes over the leader that a configuration change names.
    ///
    /// Answers to other servers then carry no round, and no epoch until `settle(_:)` sets it.
    mutating func follow(_ succession: Succession, _ context: PeerContext) {
        let vote = Vote(
            leader: succession.leader, zxid: succession.zxid, epoch: -1, round: -1,
            state: .looking, version: Notification.version)
        settle(on: vote, round: -1, context)
        decision = nil
    }

    /// Returns the elected leader once, and then nil.
    mutating func takeDecision() -> ServerID? {
        defer { decision = nil }
        return decision
    }

    /// Sets the epoch that servers which start later are told, once the leader has settled it.
    mutating func settle(_ epoch: Epoch) { current.epoch = Int64(epoch.rawValue) }

    // MARK: Time

    var nextDeadline: Int64? {
        guard state == .looking else { return nil }
        var earliest = resendAt
        for deadline in [finalAt, newEnsemble?.deadline, sitsOutUntil] {
            guard let deadline else { continue }
            earliest = min(earliest ?? deadline, deadline)
        }
        return earliest
    }

    mutating func hitDeadline(_ context: PeerContext) {
        guard state == .looking else { return }
        checkNewEnsemble(context)
        standIfDue(context)
        count(context)
        guard state == .looking, let resendAt, context.now >= resendAt else { return }
        resendDelay = min(resendDelay * 2, context.settings.resendDelay.upperBound)
        broadcast(context)
    }

    /// Handles a failed dial: the election does not wait for this server's vote.
    mutating func cannotReach(_ server: ServerID, _ context: PeerContext) {
        guard state == .looking else { return }
        unreachable.insert(server)
        lastOfLookers[server] = nil
        standIfDue(context)
        count(context)
    }
}
