// Events of the election port. The mesh decodes notifications, the election decides, and its
// answers go back through the mesh.

import AviaryMutants
import AviaryRecords
import Configuration

extension QuorumPeer {
    /// Begins an election with the history that this server has on disk.
    mutating func look() {
        activity = .electing
        context.reported = nil
        context.lists.isOpen = true
        mesh.beginElection()
        election.look(context)
        exchange()
    }

    /// Passes events from the mesh to the election, and the election's notifications to the mesh,
    /// until there are no more.
    mutating func exchange() {
        mesh.takeAdmitted(&context)
        // Each answer is a vote, and this server may only vote with what it has on disk.
        if activity == .flushing, !Mutant.looksBeforeFlush.isOn { return }
        while true {
            let events = mesh.takeEvents()
            for event in events {
                if case .received(let notification, let server, let isFirst) = event {
                    context.heard(server, isFirstOnLink: isFirst)
                    learner?.received(notification, from: server, &context)
                }
                switch event {
                case .received(let notification, let server, let isFirst)
                where context.isForeign(notification.ensemble, server)
                    || context.isFormer(notification, from: server, isFirstOnLink: isFirst):
                    ignore(notification, from: server)
                case .received(let notification, let server, let isFirst):
                    let membership = configuration(of: notification, from: server)
                    context.compare(membership, in: notification.configuration ?? [], of: server)
                    if !context.isHearsay(notification), !isFirst || !misplacesJoiner(membership) {
                        adopt(membership)
                    }
                    compareLists(membership, notification, from: server)
                    if notification.state == .leading { heardLeader(server, notification) }
                    if activity == .electing { context.hear(notification.configuration ?? []) }
                    if notification.state == .looking, context.committed.isVoter(server) {
                        if !isFirst { leader?.dropIfSilent(server, &context) }
                        leader?.voterLooks(&context)
                    }
                    noteWhereabouts(Vote(notification), of: server)
                    // An answer would send the caller back to a leader that is about to end.
                    if leader?.hasEnded ?? learner?.doubtsLeader(context) ?? false { continue }
                    election.received(
                        notification, isFirst: isFirst, knowing: membership?.version ?? 0,
                        from: server, context)
                    noteContact(with: server)
                case .told(let message, let server): received(message, from: server)
                case .suspected(let suspicion, let server):
                    if suspicion.leader == learner?.leader { noteWhereabouts(.none, of: server) }
                    learner?.received(suspicion, from: server, &context)
                case .unreachable(let server):
                    giveUpOutsider(server)
                    election.cannotReach(server, context)
                }
            }
            let outgoing = election.outgoing
            election.outgoing = []
            for (server, notification) in outgoing {
                mesh.send(notification, to: server, &context)
            }
            if events.isEmpty && outgoing.isEmpty { return }
        }
    }

    /// Returns the configuration in a notification.
    ///
    /// It is cached, because most notifications repeat it.
    ///
    /// If another server has a newer configuration that this server cannot read, this server does
    /// not know whose votes count. It then has no vote in this election and chooses no leader, but
    /// it still finds a leader that others have elected.
    private mutating func configuration(
        of notification: Notification, from server: ServerID
    ) -> Membership? {
        guard let text = notification.configuration, !text.isEmpty else { return nil }
        if let lastTold, lastTold.text == text, let membership = lastTold.membership {
            return membership
        }
        do throws(MembershipProblem) {
            let membership = try Membership(text: text)
            lastTold = (text, membership)
            return membership
        } catch {
            guard context.settings.reconfigEnabled, activity == .electing,
                Membership.version(in: text) > context.committed.version,
                !context.isFormer(version: Membership.version(in: text))
            else { return nil }
            if lastTold?.text != text {
                context.warn(
                    "Server \(server) has a newer member list that this server cannot read:"
                        + " \(error.message). \(PeerContext.unreadableAdvice)")
            }
            lastTold = (text, nil)
            election.abstain(context)
            return nil
        }
    }

    /// Whether this server has no vote, and a configuration lists its id at another address.
    ///
    /// The first notification on a link can be one for a former server with this id, on another host.
    private func misplacesJoiner(_ membership: Membership?) -> Bool {
        guard let listed = membership?.member(settings.myID) else { return false }
        return !context.committed.isVoter(settings.myID)
            && listed.electionEndpoints != context.ownElection
    }

    /// Takes over a newer configuration that is in force, while this server looks for a leader.
    private mutating func adopt(_ membership: Membership?) {
        guard activity == .electing, context.settings.reconfigEnabled, let membership,
            membership.version > context.committed.version, !membership.voters.isEmpty,
            !context.isFormer(version: membership.version)
        else { return }
        context.activate(membership)
        mesh.beginElection()
        election.look(context)
    }

    /// Tells the other voters if this server hears nothing from its leader.
    ///
    /// If it has no vote itself, it asks them which server leads.
    mutating func tellSuspicion() {
        guard let suspicion = learner?.suspicion else { return }
        learner?.suspicion = nil
        guard context.committed.isVoter(settings.myID) else {
            election.ask(context)
            return exchange()
        }
        for voter in context.everyVoter where voter != settings.myID && voter != suspicion.leader {
            mesh.send(frame: FrameStream.frame { suspicion.write(to: &$0) }, to: voter, &context)
        }
    }

    mutating func electionHitDeadline() {
        election.hitDeadline(context)
        callAbsentVoters()
        checkWaitForLists()
        redialLeaderIfDue()
        exchange()
        mesh.callers.hitDeadline(&context)
        mesh.hitDeadline(isLooking: election.state == .looking, &context)
        exchange()
    }

    var electionDeadline: Int64? {
        let links = mesh.nextDeadline(isLooking: election.state == .looking, context)
        let earliest = min(
            links ?? .max, election.nextDeadline ?? .max, context.outage.redialAt ?? .max)
        return earliest == .max ? nil : earliest
    }

    /// Handles a connection to our election port; `link` came from `newLink()`.
    package mutating func electionAccepted(_ link: LinkID, now: Int64) {
        context.now = now
        mesh.accepted(link, &context)
        settle()
    }

    /// Handles a successful dial to an election port.
    package mutating func electionDialed(_ link: LinkID, now: Int64) {
        context.now = now
        if !mesh.callers.dialed(link, &context) { mesh.dialed(link, &context) }
        settle()
    }

    /// Handles a failed dial to an election port.
    package mutating func electionDialFailed(_ link: LinkID, now: Int64) {
        context.now = now
        mesh.callers.ended(link, &context)
        mesh.dialFailed(link, &context)
        exchange()
        settle()
    }

    /// Handles received bytes.
    ///
    /// They may end anywhere within a message.
    package mutating func electionReceived(_ link: LinkID, _ bytes: RawSpan, now: Int64) {
        context.now = now
        mesh.callers.received(link, bytes, &context)
        mesh.received(link, bytes, &context)
        exchange()
        settle()
    }

    /// Handles the end of an election link, closed by the other side or by the network.
    package mutating func electionClosed(_ link: LinkID, now: Int64) {
        context.now = now
        mesh.closed(link, &context)
        mesh.callers.ended(link, &context)
        if !mesh.callers.admitted.isEmpty { exchange() }
        settle()
    }
}
