import AviaryJute
import AviaryMutants
import AviaryRecords

// An ensemble without a name gets a number from its first leader, which keeps leftover volumes out.
//
// The number is agreed on as the history is. A learner stores it after its leader has the promises of a
// quorum, and before it takes any data. So once a leader is established, all later ones have its number.

extension PeerContext {
    /// What this server tells others about its ensemble.
    var ensembleMark: ByteString? {
        settings.ensemble ?? presentFounding.map { ByteString($0.text) }
    }

    /// The founding; a transaction proves that its leader was established.
    private var presentFounding: Founding? {
        guard let founding, founding.id != 0, history.hasDatabase, history.lastLogged.counter != 0
        else { return founding }
        return Founding(id: founding.id, isAgreed: true)
    }

    /// Chooses the number, if this leader begins the history.
    mutating func proposeFounding() {
        guard founding == .unknown, mayNumberFounding, history.lastLogged == .zero else { return }
        store(Founding(id: max(settings.token, Founding.unnumbered.id + 1), isAgreed: false))
    }

    /// Takes the number of a leader that begins to send its history; false if it contradicts ours.
    mutating func adoptFounding(of mark: ByteString?) -> Bool {
        guard let own = presentFounding else { return true }
        let offered = mark.flatMap { Founding($0.bytes) } ?? .unknown
        guard own.isAgreed, !Mutant.leftoverJoins.isOn else {
            store(offered)
            return true
        }
        return offered.id == 0 || offered.id == own.id
    }

    /// Notes that the leader is established.
    mutating func confirmFounding() {
        guard let founding, !founding.isAgreed, founding.id != 0 else { return }
        store(Founding(id: founding.id, isAgreed: true))
    }

    private mutating func store(_ new: Founding) {
        guard new != founding else { return }
        founding = new
        effects.add(.persistFounding(new))
    }

    /// Returns whether a server has the history of another founding; `other` is nil if it tells none.
    mutating func isOfOtherFounding(_ other: Founding?, _ server: ServerID) -> Bool {
        guard let own = presentFounding else { return false }
        guard let other else {
            // Such a member would pass the history on without its number.
            if member(server) != nil { mayNumberFounding = false }
            return false
        }
        if other.isAgreed, committed.isVoter(server) { mayNumberFounding = false }
        guard own.isAgreed, other.isAgreed, own.id != other.id, !Mutant.leftoverJoins.isOn else {
            return false
        }
        if isNewStranger(server) {
            warn(
                "Server \(server) and this server have the data of different ensembles"
                    + " (version-2/founding), and ignore each other. One of them has volumes that are"
                    + " left from an earlier ensemble. Start that one with empty volumes")
        }
        return true
    }

    /// Returns whether the sender has no data, and so can have its members from a leftover server.
    func isHearsay(_ notification: Notification) -> Bool {
        guard notification.state == .looking, notification.zxid < .zero,
            presentFounding?.isAgreed == true
        else { return false }
        return notification.ensemble.flatMap { Founding($0.bytes) } == .unknown
    }
}

extension QuorumPeer {
    /// Handles a notification that does not count, so that both sides of two foundings log the reason.
    mutating func ignore(_ notification: Notification, from server: ServerID) {
        guard context.founding != nil, context.isForeign(notification.ensemble, server) else {
            return
        }
        if notification.state == .leading { heardLeader(server, notification) }
        if notification.state == .looking, election.state != .looking {
            election.answer(server, round: election.current.round, context)
        }
    }
}
