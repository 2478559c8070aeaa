import AviaryMutants
import AviaryRecords
import Configuration

// Elections among servers whose fixed member lists differ. Majorities/MemberLists.swift has the rule.
//
// A notification carries each list that it passes on as one comment line, which Apache ZooKeeper and
// earlier releases skip.

/// What a server has logged about other lists.
struct ListReports {
    /// The voters of the last other list that was reported.
    fileprivate var voters: [ServerID] = []
    /// When a server that has no leader next asks what it waits for.
    fileprivate var nextCheck: Int64?
    /// The servers that were heard since the last check.
    fileprivate var heard: Set<ServerID> = []
    /// The last reason to wait.
    fileprivate var wait = ""
}

extension PeerContext {
    fileprivate static let listPrefix = "#list "

    /// The lines that follow the configuration in a notification.
    var passedOnLists: [UInt8] {
        lists.passedOn(own: committed).flatMap { list in
            let words = list.text.split(separator: "\n").joined(separator: " ")
            return ("\n" + PeerContext.listPrefix + words).utf8
        }
    }

    /// Returns whether `servers` are a quorum of every other list that counts.
    func isQuorumOfOtherLists(_ servers: some Collection<ServerID>) -> Bool {
        lists.others.allSatisfy { isQuorum(servers, of: $0) }
    }

    /// Whether this server stands only if it has more history than the servers that all lists have.
    ///
    /// Apache ZooKeeper and earlier releases follow no leader that their list lacks. If the common voters
    /// are a quorum of one list, each quorum contains one of them, so there is a candidate.
    var leavesLeadToCommonVoters: Bool {
        guard !lists.others.allSatisfy({ $0.isVoter(settings.myID) }) else { return false }
        let common = committed.voters.filter { id in lists.others.allSatisfy { $0.isVoter(id) } }
        return (lists.others + [committed]).contains { isQuorum(common, of: $0) }
    }

    /// Returns whether the sender has a leader that lacks commits of this server.
    ///
    /// That leader is replaced already, or has a second history. No list can mend that.
    fileprivate func lacksCommits(_ notification: Notification) -> Bool {
        notification.state != .looking && notification.zxid < history.committed
            && notification.epoch != Int64(history.committed.epoch.rawValue)
    }

    /// Records the lists in a notification; `list` is the sender's own.
    fileprivate mutating func hear(
        _ list: Membership?, _ notification: Notification, from server: ServerID
    ) {
        // A list with another version belongs to a roll that turns `reconfigEnabled` on or off.
        let list = list.flatMap { $0.version == committed.version && $0.isVoter(server) ? $0 : nil }
        let hasData =
            notification.state != .looking || notification.zxid > .zero || notification.epoch > 0
        if notification.epoch > Int64(history.currentEpoch.rawValue) { lists.heardLaterEpoch() }
        lists.heard(list, of: server, hasData: hasData, own: committed)
        guard let list else { return }
        // A leader that this server cannot ask probably has the list of its follower.
        let namesOutsider =
            list.isVoter(notification.leader) && !everyVoter.contains(notification.leader)
        // A voter does not take back its vote for an outsider, so this server must be able to join it.
        let isBinding =
            notification.state == .following
            || hasData && committed.isVoter(server) && !Mutant.addedCandidateIgnored.isOn
        if notification.state == .leading || namesOutsider && isBinding {
            lists.mayGovern(list, own: committed)
        }
        let (newline, space) = (UInt8(ascii: "\n"), UInt8(ascii: " "))
        for line in (notification.configuration ?? []).split(separator: newline)
        where line.starts(with: PeerContext.listPrefix.utf8) {
            let text = line.dropFirst(PeerContext.listPrefix.utf8.count)
            guard let passed = try? Membership(governing: text.map { $0 == space ? newline : $0 })
            else { continue }
            lists.mayGovern(passed, own: committed)
        }
    }
}

extension Election {
    /// Returns whether a quorum of the leader's own list has decided for it, while lists differ.
    ///
    /// That leader does not need this server. To stay outside would only hold up the restarts.
    func hasQuorumOfItsList(_ vote: Vote, by votes: [ServerID: Vote], _ context: PeerContext)
        -> Bool
    {
        guard !context.lists.others.isEmpty, !Mutant.otherListNotFollowed.isOn,
            let list = context.lists.list(of: vote.leader)
        else { return false }
        let decided = votes.filter { server, other in
            other.state != .looking && !lookers.contains(server) && other.agrees(with: vote)
        }
        return context.isQuorum(decided.keys, of: list)
    }
}

extension QuorumPeer {
    /// Whether this server is a member of an ensemble with a fixed list.
    private var comparesLists: Bool {
        !settings.reconfigEnabled && !context.isBackup(settings.myID)
    }

    /// Takes the lists that this server has stored before its restart.
    mutating func recallLists(_ text: [UInt8]) throws(MembershipProblem) {
        guard comparesLists else { return }
        context.lists = MemberLists(stored: try StoredLists.lists(in: text, own: context.committed))
        context.lists.heard(
            context.committed, of: settings.myID, hasData: true, own: context.committed)
        _ = context.lists.update(own: context.committed)
    }

    /// Handles the list in a notification, before the election counts its vote.
    mutating func compareLists(
        _ list: Membership?, _ notification: Notification, from server: ServerID
    ) {
        guard comparesLists, !context.isBackup(server), !context.lacksCommits(notification) else {
            return
        }
        context.hear(list, notification, from: server)
        if context.lists.outsiders[server] != nil { listReports.heard.insert(server) }
        if let list = context.lists.list(of: server), list.voters != context.committed.voters,
            list.voters != listReports.voters
        {
            listReports.voters = list.voters
            context.warn(
                "The member lists differ: server \(server) has the voters \(list.voters.listed), and"
                    + " this server has \(context.committed.voters.listed). That is normal while you"
                    + " roll out an edited list. Restart the servers with the old list, one at a time"
            )
        }
        recountLists()
    }

    /// Handles a failed dial, which can end the wait for a list.
    mutating func giveUpOutsider(_ server: ServerID) {
        guard context.lists.outsiders[server] != nil else { return }
        context.lists.cannotReach(server)
        recountLists()
    }

    /// Replaces the lists of earlier leaders by that of the one that is established now.
    mutating func closeLists() {
        // A reconfig changes the list by a commit, and the former one ends with it.
        guard comparesLists else { return context.lists.established(by: nil) }
        let chosen = election.current.leader
        context.lists.established(
            by: chosen == settings.myID ? context.committed : context.lists.list(of: chosen))
        (listReports.nextCheck, listReports.wait) = (nil, "")
        recountLists()
    }

    /// Stores the lists, and begins the election again if other ones count now.
    private mutating func recountLists() {
        let hasChanged = context.lists.update(own: context.committed)
        if let lists = context.lists.takeUnstored() {
            context.effects.add(.persistMemberLists(StoredLists.text(of: lists)))
        }
        guard hasChanged, activity == .electing else { return }
        let unreachable = election.unreachable
        election.look(context)
        election.unreachable = unreachable
    }

    /// Says which list keeps this server from a leader, and tests the links to silent outsiders.
    ///
    /// The repeated votes wake the peer often enough, so this has no deadline of its own.
    mutating func checkWaitForLists() {
        guard activity == .electing, !context.lists.others.isEmpty else { return }
        let due = listReports.nextCheck
        guard context.now >= due ?? .min else { return }
        listReports.nextCheck = context.now + context.times.listWait
        defer { listReports.heard = [] }
        guard due != nil else { return }
        // A host that was switched off has not closed its link.
        for server in context.everyVoter
        where !context.committed.isVoter(server) && !listReports.heard.contains(server)
            && mesh.hasLink(to: server)
        {
            mesh.reconnect(server, &context)
        }
        let agreeing = election.received.filter { $0.value.agrees(with: election.proposal) }.keys
        let present = election.sittingOut.union(agreeing).subtracting(election.unreachable).union([
            settings.myID
        ])
        guard let list = context.lists.others.first(where: { !context.isQuorum(present, of: $0) })
        else { return }
        let text =
            "This server also waits for a majority of the voters \(list.voters.listed), because other"
            + " servers or the last leader have that member list. Without it, acknowledged writes"
            + " could be lost. The votes of \(list.voters.filter { !present.contains($0) }.listed)"
            + " are missing. Start these servers with the new list, or stop them if it no longer has"
            + " them. If they are lost, remove their server lines on all other servers, and restart"
            + " those"
        if text != listReports.wait { context.warn(text) }
        listReports.wait = text
    }
}

extension [ServerID] {
    fileprivate var listed: String { map { "\($0)" }.joined(separator: ", ") }
}
