import AviaryRecords

// A server knows two configurations: the one in force and the newest proposed one. While they
// differ, every decision needs a quorum of both.

extension PeerContext {
    /// The advice to the operator when this server cannot read the members that others have agreed
    /// on.
    static let unreadableAdvice =
        "This server does not vote with an outdated member list. Start it with a release of"
        + " Aviary that can read these lines"

    /// Whether the configuration in force lists this server as an observer.
    ///
    /// A server that is not listed is a follower without a vote.
    var isObserver: Bool { committed.member(settings.myID)?.role == .observer }

    /// The zxid of the proposed change that is not in force yet; nil if there is none.
    var pendingChange: Zxid? {
        lastSeen.version > committed.version ? Zxid(lastSeen.version) : nil
    }

    /// Records a newer configuration that was proposed.
    mutating func propose(_ membership: Membership) {
        guard settings.reconfigEnabled, membership.version > lastSeen.version else { return }
        lastSeen = membership
        effects.addLocal(.membershipProposed(membership))
    }

    /// Replaces the newest known configuration by the leader's, even if ours is newer.
    ///
    /// From now on our history is the leader's. A proposal that is missing there is lost, and so is
    /// the configuration that it proposed.
    mutating func replaceLastSeen(_ membership: Membership) {
        guard settings.reconfigEnabled, membership.version != lastSeen.version,
            membership.version >= committed.version
        else { return }
        lastSeen = membership
        effects.addLocal(.membershipProposed(membership))
    }

    /// Drops the proposed configuration if the log, which was read again, does not contain it.
    mutating func forgetWhatIsNotLogged() {
        guard let change = pendingChange, change > history.lastLogged else { return }
        lastSeen = committed
        effects.addLocal(.membershipProposed(committed))
    }

    /// Puts a newer configuration in force.
    mutating func activate(_ membership: Membership) {
        guard settings.reconfigEnabled, membership.version > committed.version else { return }
        committed = membership
        ownElection = membership.member(settings.myID)?.electionEndpoints ?? ownElection
        if lastSeen.version < membership.version { lastSeen = membership }
        effects.addLocal(.membershipCommitted(membership))
    }
}

/// The leader that a configuration change names, which needs no election.
struct Succession: Equatable {
    var leader: ServerID
    /// The zxid of the configuration change.
    var zxid: Zxid
}
