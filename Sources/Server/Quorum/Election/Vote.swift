import AviaryMutants
import AviaryRecords

/// The leader that a server votes for, with the history that decides between votes.
struct Vote: Equatable {
    var leader: ServerID
    /// The last zxid of the proposed leader.
    var zxid: Zxid
    /// The epoch of the proposed leader.
    var epoch: Int64
    /// The round of elections in which the vote was cast.
    var round: Int64
    /// The state of the voting server.
    var state: ServerState
    /// The version of the notification; 0 from servers older than 3.5, whose epochs are not
    /// compared.
    var version: Int32

    /// The vote of a server without a candidate, which only listens.
    static let none = Vote(
        leader: ServerID(Int64.min), zxid: Zxid(Int64.min), epoch: Int64.min, round: 0,
        state: .looking, version: Notification.version)

    init(
        leader: ServerID, zxid: Zxid, epoch: Int64, round: Int64, state: ServerState,
        version: Int32
    ) {
        self.leader = leader
        self.zxid = zxid
        self.epoch = epoch
        self.round = round
        self.state = state
        self.version = version
    }

    init(_ notification: Notification) {
        self.init(
            leader: notification.leader, zxid: notification.zxid, epoch: notification.epoch,
            round: notification.round, state: notification.state, version: notification.version)
    }

    /// Returns whether this vote wins: the later epoch, then the later zxid, then the larger id.
    func isBetter(than other: Vote, in system: QuorumSystem) -> Bool {
        if Mutant.epochsIgnored.isOn {
            return (zxid.counter, leader.rawValue) > (other.zxid.counter, other.leader.rawValue)
        }
        return system.weight(of: leader) != 0
            && (epoch, zxid, leader) > (other.epoch, other.zxid, other.leader)
    }

    /// Returns whether both votes are for the same leadership.
    ///
    /// During an election all fields must agree. After one, servers that joined at different times
    /// remember different zxids and rounds, so only the leader and the epoch count. If exactly one
    /// of the two votes has version 0, only the leader counts.
    func agrees(with other: Vote) -> Bool {
        guard leader == other.leader else { return false }
        if state == .looking || other.state == .looking {
            return zxid == other.zxid && epoch == other.epoch && round == other.round
        }
        return (version == 0) != (other.version == 0) || epoch == other.epoch
    }
}
