import AviaryRecords

/// The epochs in which the leaders have logged each move of a session.
///
/// A server may keep a connection only through such epochs. In any other, its client may have gone
/// elsewhere without a trace.
struct LoggedMoves: Equatable {
    /// Every established epoch after this one has logged moves, up to `through`.
    let after: Epoch
    let through: Epoch
    /// Whether connections outlive a link to this leader.
    ///
    /// An observer does not learn which of its writes
    /// the leader has, and an earlier release ties sessions to the link.
    var canRejoin = true

    /// Returns whether connections that were last served in `epoch` can continue.
    func continues(_ epoch: Epoch) -> Bool {
        after <= epoch && (epoch < through || epoch == through && canRejoin)
    }
}

extension LoggedMoves {
    /// Makes the epochs of a new leader whose disk is still in the epoch `current`.
    ///
    /// No epoch between the two was established: a quorum would have entered it, and would have refused
    /// this leader.
    init(leading epoch: Epoch, from current: Epoch, known: LoggedMoves?) {
        let chain = known?.through == current ? known : nil
        self.init(after: chain?.after ?? current, through: epoch)
    }

    /// Reads UPTODATE; nil if the leader logs no moves.
    ///
    /// An earlier release speaks only of its own epoch.
    init?(_ packet: QuorumPacket, _ epoch: Epoch, isObserver: Bool) {
        guard packet.data?.suffix(4) == QuorumPacket.loggedMovesMark[...] else { return nil }
        let after = packet.zxid == .none ? Epoch(epoch.rawValue - 1) : packet.zxid.epoch
        self.init(after: after, through: epoch, canRejoin: !isObserver && packet.zxid != .none)
    }
}
