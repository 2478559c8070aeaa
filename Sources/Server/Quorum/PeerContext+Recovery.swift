import AviaryRecords

// After a recovery, servers with the former data stay outside. Their epochs are below `firstEpoch`.

extension PeerContext {
    /// Returns whether a vote must not count, because it comes from the ensemble before a recovery.
    ///
    /// A former server repeats the better vote of a recovered server, but cannot follow that server. If
    /// such a vote counted, the winner would wait for a quorum that never comes. So it does not count.
    /// Only the news that the former server follows a third server is used.
    ///
    /// Its votes count again on a new link, because a new server may have its id. They also count when
    /// it votes for itself with new data, which a leader of Apache ZooKeeper can have sent.
    mutating func isFormer(
        _ notification: Notification, from server: ServerID, isFirstOnLink: Bool
    ) -> Bool {
        let isOwn = notification.leader == server
        if isFirstOnLink || isOwn { formerVoters.remove(server) }
        guard isBeforeRecovery(notification.epoch), !isBackup(server) else {
            let followsAnother =
                notification.state == .following && notification.leader != settings.myID
            return formerVoters.contains(server) && !followsAnother
        }
        // A new server of Apache ZooKeeper repeats the votes of former servers, too.
        if isOwn, everyVoter.contains(server) { formerVoters.insert(server) }
        reportAsFormer(isOwn || notification.leader.rawValue < 0 ? server : notification.leader)
        return true
    }

    /// Returns whether a learner that has promised this epoch has data from before a recovery.
    ///
    /// A server without data has promised zero. A backup goes on: it keeps both histories.
    mutating func isFormer(_ server: ServerID, promised: Epoch) -> Bool {
        guard isBeforeRecovery(Int64(promised.rawValue)), !isBackup(server) else { return false }
        reportAsFormer(server)
        return true
    }

    /// Returns whether a configuration is one from before a recovery.
    ///
    /// An observer of Apache ZooKeeper sends its configuration without an epoch.
    func isFormer(version: Int64) -> Bool { isBeforeRecovery(Int64(Zxid(version).epoch.rawValue)) }

    /// Returns whether a server is a backup, which observes without being a member.
    func isBackup(_ server: ServerID) -> Bool { server.isOfBackup && !everyVoter.contains(server) }

    private func isBeforeRecovery(_ epoch: Int64) -> Bool {
        epoch > 0 && epoch < Int64(history.firstEpoch.rawValue)
    }

    /// Warns once per server.
    private mutating func reportAsFormer(_ server: ServerID) {
        guard isNewStranger(server) else { return }
        warn(
            "Server \(server) has data from before the recovery of this ensemble: it is ignored."
                + " Stop it, and never start it with that data again")
    }
}
