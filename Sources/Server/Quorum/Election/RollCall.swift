import AviaryRecords

/// The calls of a leader to the voters that do not follow it.
///
/// A server usually finds its leader by asking the voters of its configuration. A container that has
/// lost its volume knows only the first members, and all of them may be empty. So after a change of the
/// members, the leader sends its notification to each absent voter. It contains the present members.
///
/// A voter that has founded a second ensemble all the same gets the calls too. Its leader calls back,
/// and both sides log an error.
struct RollCall {
    /// Another leader than the one of this server.
    struct Rival {
        let server: ServerID
        let epoch: Int64
        let firstHeard: Int64
        var lastHeard: Int64
        var isReported = false
    }

    /// The shortest time between two calls, in milliseconds.
    static let interval: Int64 = 900
    /// After so many calls the link is made anew, because its other end may be a lost host.
    static let callsPerLink = 10

    var nextCall: Int64 = 0
    /// How often each voter was absent in succession.
    var absences: [ServerID: Int] = [:]
    var rival: Rival?
}

extension QuorumPeer {
    /// The time in which a replaced leader steps down, and in which a leader calls several times.
    private var rivalTime: Int64 { max(context.syncTime, 4 * RollCall.interval) }

    /// Calls the absent voters if this server leads.
    ///
    /// The leader's pings wake the peer often enough, so the calls have no deadline of their own.
    mutating func callAbsentVoters() {
        guard context.now >= rollCall.nextCall, leader?.isEstablished ?? false else { return }
        rollCall.nextCall = context.now + RollCall.interval
        var absent: Set<ServerID> = []
        // The version of the first members is the start of an epoch.
        if settings.reconfigEnabled, Zxid(context.committed.version).counter != 0 {
            let present = (leader?.learners.map(\.server) ?? []) + [settings.myID]
            absent = Set(context.committed.voters).subtracting(present)
        }
        if let rival = rollCall.rival, context.now - rival.lastHeard <= rivalTime {
            absent.insert(rival.server)
        }
        let earlier = rollCall.absences
        rollCall.absences = [:]
        for server in absent.sorted() {
            let count = earlier[server, default: 0] + 1
            rollCall.absences[server] = count
            // A voter that is absent for the first time is probably on its way.
            guard count > 1 else { continue }
            if count % RollCall.callsPerLink == 0 { mesh.drop(server, &context) }
            election.answer(server, round: election.current.round, context)
        }
    }

    /// Handles the notification of a server that leads.
    ///
    /// Two leaders that last for twice the `rivalTime` have a quorum each.
    mutating func heardLeader(_ server: ServerID, _ notification: Notification) {
        guard leader?.isEstablished ?? learner?.isServing ?? false,
            server != election.current.leader
        else { return }
        let now = context.now
        guard let rival = rollCall.rival, rival.server == server, rival.epoch == notification.epoch,
            now - rival.lastHeard <= rivalTime
        else {
            rollCall.rival = RollCall.Rival(
                server: server, epoch: notification.epoch, firstHeard: now, lastHeard: now)
            return
        }
        rollCall.rival?.lastHeard = now
        guard !rival.isReported, now - rival.firstHeard > 2 * rivalTime else { return }
        rollCall.rival?.isReported = true
        context.effects.add(
            .alarm(
                "The ensemble has split in two: server \(election.current.leader) leads here, and"
                    + " server \(server) leads a second ensemble with other data. Clients of the two"
                    + " see different znodes. Compare them ('aviary cli -server HOST:PORT ls /'),"
                    + " stop all servers of the wrong one, and start them with empty data"
                    + " directories"))
    }
}
