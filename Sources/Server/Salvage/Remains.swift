// What one disk, or a copy of one, still has of the history of an ensemble.

package import AviaryRecords
package import Storage

/// The history in one place, as far as it can be read without a gap.
package struct Remains: Equatable, Sendable {
    /// The server whose disk this is; nil for a backup or another copy.
    package var server: ServerID?
    /// The highest epoch that the server has promised; nil if no file says it.
    package var promised: Epoch?
    /// The epoch of the leader whose history this is; nil for a backup.
    ///
    /// A backup has committed transactions only. A disk can end with others.
    package var epoch: Epoch?
    /// The last transaction.
    package var last: Zxid
    /// Its time in milliseconds since 1970; nil if only a snapshot has it.
    package var time: Int64?
    /// Its bytes; nil if only a snapshot has it.
    package var entry: LogEntry?
    /// Whether a restore or a recovery has written the last transaction, and not a leader.
    package var isRestored = false
    /// Why a part of what the server had cannot be read; nil if all can.
    package var damage: StorageError?
    /// Whether the server has found that the others have another history or tree, and had no copy yet.
    package var isRejected = false
    /// The members that the history names, ascending by version.
    package var members: [Membership] = []
    /// The sessions that are open at the end, and all owners of ephemeral znodes.
    package var sessions: Set<SessionID> = []
    /// The snapshot with which the history begins.
    package var snapshot: DataFile?
    /// The last transaction that the snapshot has a part of, if that is later than `last`; nil if the
    /// history is whole.
    ///
    /// A server goes on while it writes a snapshot. If the log is damaged in this time, and no older
    /// snapshot is there, nothing tells which parts belong to later transactions.
    package var partlyThrough: Zxid?

    /// Makes remains that end with `last`.
    package init(server: ServerID? = nil, epoch: Epoch? = nil, last: Zxid) {
        self.server = server
        self.epoch = epoch
        self.last = last
    }

    /// Returns the latest epoch that one of these remains shows.
    package static func latestEpoch(of all: [Remains]) -> Epoch {
        all.flatMap { [$0.promised, $0.epoch, $0.last.epoch] }.compactMap { $0 }.max() ?? .zero
    }

    /// Returns whether an election would prefer this history.
    ///
    /// Of two equal ones, the undamaged one is better. A rejected one is the last choice.
    func isBetter(than other: Remains) -> Bool {
        guard isRejected == other.isRejected else { return other.isRejected }
        let own = (epoch ?? .zero, last)
        let others = (other.epoch ?? .zero, other.last)
        return own > others || own == others && isWhole && !other.isWhole
    }

    private var isWhole: Bool { damage == nil && partlyThrough == nil }

    /// Returns whether these members are certainly in force at the end of the history.
    ///
    /// The leader of a later epoch has begun with the change, and a quorum of its members had it.
    func isSettled(_ members: Membership) -> Bool {
        let change = Zxid(members.version)
        return change.epoch < last.epoch || change.isEpochStart && change <= last
    }
}
