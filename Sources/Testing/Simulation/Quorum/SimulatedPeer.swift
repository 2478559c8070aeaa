import AviaryRecords
import Quorum

/// A simulated server: a disk that survives crashes, and a peer with a tree while the server runs.
final class SimulatedPeer {
    let member: Member
    var disk: ToyDisk
    /// The lost disk before the current one, in its last state.
    var lostDisk: ToyDisk?
    /// Whether this server must stay outside: a recovery separates its data, or it is a copy.
    var isOutsider = false
    /// The server whose clone this is.
    var original: SimulatedPeer?
    /// Whether it checks callers and foundings, in a run with copies.
    var knowsCopies = true
    /// The members in its zoo.cfg, in a run that edits them.
    var list: Membership?
    /// Whether the operator keeps it from starting.
    var isSwitchedOff = false
    /// nil while the server is down.
    var peer: QuorumPeer?
    private(set) var tree = ToyTree()
    /// Whether the initial content of the tree was already checked.
    var isTreeChecked = false
    var role = QuorumRole.looking
    /// The number of starts.
    ///
    /// Events of an earlier start are ignored.
    var life = 0
    /// The links of the peer with their connections, in both directions.
    var ends: [LinkID: SimulatedNetwork.End] = [:]
    var links: [SimulatedNetwork.End: LinkID] = [:]
    /// The links of the quorum port.
    ///
    /// All others belong to the election port.
    var quorumLinks: Set<LinkID> = []
    /// The time of the scheduled deadline event.
    var timer: Int64?
    var isSyncing = false
    /// How long a sync of the disk takes, in microseconds.
    var syncTime: ClosedRange<Int64> = 100...1000
    /// The rest of each part of the log that is read for a learner.
    var logReadings: [LinkID: (after: Zxid, through: Zxid)] = [:]
    /// Operations whose clients wait at this server.
    var waiting: Set<UInt64> = []
    /// The process is stopped until this time; events wait for it.
    var stoppedUntil: Int64 = 0
    var clock = SkewedClock()
    /// The number of effects until the server crashes.
    var doom: Int?

    init(member: Member, disk: ToyDisk) {
        self.member = member
        self.disk = disk
    }

    var isServing: Bool { peer != nil && role != .looking }

    /// Replaces the tree by one from the disk or from a leader.
    func read(_ tree: ToyTree) {
        self.tree = tree
        isTreeChecked = false
    }

    /// Applies the next proposal to the tree.
    func apply(_ proposal: Proposal) { tree.apply(proposal) }

    func connect(_ link: LinkID, _ end: SimulatedNetwork.End, isQuorum: Bool) {
        ends[link] = end
        links[end] = link
        if isQuorum { quorumLinks.insert(link) }
    }

    func disconnect(_ link: LinkID) {
        if let end = ends.removeValue(forKey: link) { links[end] = nil }
        quorumLinks.remove(link)
    }

    /// Removes everything that a stopped server does not keep.
    func stop() {
        peer = nil
        read(ToyTree())
        role = .looking
        life += 1
        ends = [:]
        links = [:]
        quorumLinks = []
        timer = nil
        isSyncing = false
        logReadings = [:]
        waiting = []
        stoppedUntil = 0
        doom = nil
    }
}
