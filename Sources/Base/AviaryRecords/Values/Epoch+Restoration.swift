// The epochs of histories that come from files, and not from a leader.

extension Epoch {
    /// How many epochs a restored history skips at least.
    ///
    /// Clients may have seen transactions after the last one in a copy, under later leaders. They refuse a
    /// server whose history is older than what they have seen.
    package static let stepOfRestoration: Int32 = 1000

    /// Makes the epoch of a history that is restored at `time` (milliseconds since 1970), after the epoch
    /// `known`.
    package init(restoringAfter known: Epoch, at time: Int64) {
        let next = Int64(known.rawValue) + Int64(Epoch.stepOfRestoration)
        self = max(Epoch(Int32(clamping: next)), Epoch(ofClock: time))
    }

    /// Makes the epoch of a time (milliseconds since 1970).
    ///
    /// It grows with each second since 2026. So two histories from the same files have different epochs.
    /// They can end at different moments, and clients of the first one may come to the second one.
    package init(ofClock time: Int64) {
        let seconds = time / 1000 - 1_767_225_600
        // A wrong clock must not use up the epochs.
        self.init((0..<1 << 30).contains(seconds) ? Int32(seconds) : 0)
    }
}

extension Xid {
    /// The xid of the transactions that end a restored or recovered history.
    ///
    /// No client gets so far. Earlier releases have written 0, as servers do when a session expires.
    package static let restored = Xid(.min)
}
