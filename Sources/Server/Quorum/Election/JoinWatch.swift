import AviaryRecords

/// Ends the wait between an election and its established leader, if the voters show that it is in vain.
///
/// `initLimit` is the time that a large synchronization may take. A server does not wait that long
/// for servers that have said on the election port that they are elsewhere.
///
/// A wrong judgement costs one election. Each one doubles the patience, so slow servers get their time.
struct JoinWatch {
    /// The last notification of a voter.
    fileprivate struct Report {
        var vote: Vote
        /// The first and the last time that the voter was heard while the leader was silent.
        var first: Int64
        var last: Int64
    }

    fileprivate struct Doubt {
        var reason: EndReason
        /// False if the missing servers may only be slow.
        var isCertain = true
    }

    /// Whether this server has a role in which it does not serve yet.
    var isActive = false
    /// When this server gives up, unless the doubt ends before.
    fileprivate(set) var deadline: Int64?
    fileprivate var reports: [ServerID: Report] = [:]
    fileprivate var doubtedSince: Int64?
    /// How often this server has given up since it last served.
    fileprivate var failures = 0

    /// Forgets what the voters have said, because a role has ended.
    mutating func reset() { (isActive, deadline, reports, doubtedSince) = (false, nil, [:], nil) }

    fileprivate func patience(isCertain: Bool, _ context: PeerContext) -> Int64 {
        context.times.join(isHopeless: isCertain, failures: failures)
    }
}

extension QuorumPeer {
    /// Records where a voter is; `Vote.none` if it has lost its leader, and has no candidate yet.
    mutating func noteWhereabouts(_ vote: Vote, of server: ServerID) {
        guard activity == .electing || joinWatch.isActive, context.everyVoter.contains(server)
        else { return }
        var report = JoinWatch.Report(vote: vote, first: context.now, last: context.now)
        if let first = joinWatch.reports[server]?.first, first >= learner?.lastHeard ?? .max {
            report.first = first
        }
        joinWatch.reports[server] = report
    }

    /// Ends a leader or a learner that waits in vain.
    mutating func watchJoin() {
        guard joinWatch.isActive else { return }
        if leader?.isEstablished ?? learner?.isServing ?? false {
            joinWatch = JoinWatch()
            return
        }
        let rule: FailoverRule = leader == nil ? .joinAbandoned : .winnerAbandoned
        guard let doubt = doubtOfLeader() ?? doubtOfLearner(), context.has(rule) else {
            joinWatch.doubtedSince = nil
            joinWatch.deadline = nil
            return
        }
        let since = joinWatch.doubtedSince ?? context.now
        let deadline = since + joinWatch.patience(isCertain: doubt.isCertain, context)
        joinWatch.doubtedSince = since
        joinWatch.deadline = deadline
        guard context.now >= deadline, context.fires(rule) else { return }
        joinWatch.failures += 1
        leader?.end(doubt.reason)
        learner?.end(doubt.reason)
    }

    /// The voters that follow another leader, or look for one outside of this server's election.
    private var votersElsewhere: [ServerID: JoinWatch.Report] {
        let own = election.current
        return joinWatch.reports.filter { _, report in
            report.vote.state == .looking
                ? !report.vote.agrees(with: own) : report.vote.leader != own.leader
        }
    }

    private mutating func doubtOfLeader() -> JoinWatch.Doubt? {
        guard let (joining, uncounted) = leader?.attendance(context) else { return nil }
        // A vote can arrive later than the connection that followed it.
        for server in leader?.learners.map(\.server) ?? [] { joinWatch.reports[server] = nil }
        if context.isQuorum(joining) { return nil }
        let elsewhere = uncounted.union(votersElsewhere.keys)
        let awaited = context.everyVoter.filter { mesh.hasLink(to: $0) && !elsewhere.contains($0) }
        let isHopeless = !context.isQuorum(joining.union(awaited))
        guard !elsewhere.isEmpty else {
            return isHopeless ? JoinWatch.Doubt(reason: .votersUnreachable, isCertain: false) : nil
        }
        return JoinWatch.Doubt(
            reason: uncounted.isEmpty ? .votersElsewhere : .promiseCannotCount,
            isCertain: isHopeless)
    }

    private func doubtOfLearner() -> JoinWatch.Doubt? {
        guard let learner else { return nil }
        switch learner.phase {
        case .dialing, .introduced, .promised, .receivingSnapshot, .synchronizing: break
        case .loading, .synchronized, .serving, .ended: return nil
        }
        let elsewhere = votersElsewhere.filter { $0.value.last >= learner.lastHeard }
        if elsewhere.isEmpty { return nil }
        if elsewhere[learner.leader] != nil { return JoinWatch.Doubt(reason: .notLeading) }
        // A voter that asks once may have found this leader, which can be busy with a snapshot.
        let patience = joinWatch.patience(isCertain: false, context)
        let waiting = Set(elsewhere.filter { $0.value.last - $0.value.first >= patience }.keys)
        let isNeeded = !waiting.isEmpty && context.isQuorum(waiting.union([settings.myID]))
        guard isNeeded || !context.isQuorum(Set(context.everyVoter).subtracting(elsewhere.keys))
        else { return nil }
        return JoinWatch.Doubt(reason: .leaderAbandoned)
    }
}

extension Leader {
    /// Returns the servers that can complete the present phase, and the connected voters that cannot.
    ///
    /// A promise does not count if the voter has no data, or has given it on an earlier connection.
    fileprivate func attendance(
        _ context: PeerContext
    ) -> (joining: Set<ServerID>, uncounted: Set<ServerID>) {
        let connected = Set(learners.filter { $0.phase > .connected }.map(\.server))
        guard case .offering = phase else { return (connected.union([context.settings.myID]), []) }
        let joining = epochVoters.union(learners.filter { $0.phase == .offered }.map(\.server))
        return (joining, connected.subtracting(joining).intersection(context.everyVoter))
    }
}
