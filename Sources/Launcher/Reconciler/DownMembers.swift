import AviaryRecords
import Configuration
import EnsemblePlan

/// The members that were down when a change began.
///
/// The change tries to bring each one back. If that fails and a quorum is left, it goes on without it.
/// A server that fails after it has been up to date is another matter: the change may be the cause.
/// It is not the cause if the whole host stops answering.
struct DownMembers {
    /// Nil before the first observation.
    private var down: Set<ServerID>?
    /// The members that did not come back, each with the failure.
    private(set) var leftBehind: [ServerID: any Error] = [:]
    /// The members that have been started with their old settings, too.
    var restored: Set<ServerID> = []
    private var members = Membership(version: 0, members: [])
    private var ids: Set<ServerID> = []
    /// The servers whose hosts did not answer at the last observation.
    private(set) var unreachable: Set<ServerID> = []

    mutating func observe(_ view: EnsembleView) {
        members = view.committed ?? Membership(version: 0, members: [])
        let known = view.servers.filter { $0.files == .member || $0.isUnreachable }.map(\.id)
        ids = Set(view.committed?.members.map(\.id) ?? known)
        unreachable = Set(view.servers.filter(\.isUnreachable).map(\.id))
        down = (down ?? ids).subtracting(view.synced)
        if !ChangeMutant.lostHostEndsChange.isOn { down?.formUnion(unreachable) }
        leftBehind = leftBehind.filter { !view.isSynced($0.key) && ids.contains($0.key) }
    }

    /// Whether the others can still be a quorum.
    func mayLeave(_ id: ServerID) -> Bool {
        let wasDown = down?.contains(id) == true || ChangeMutant.brokenServerLeftBehind.isOn
        guard wasDown, ids.contains(id) else { return false }
        let others = ids.subtracting(leftBehind.keys).subtracting([id])
        // Without a leader, no server reports the members.
        guard !members.members.isEmpty else { return others.count * 2 > ids.count }
        return QuorumMargin(members, synced: others).mayFail != nil
    }

    mutating func leave(_ id: ServerID, because failure: any Error) { leftBehind[id] = failure }

    /// Lets the change try a server again, because it has another address now.
    mutating func retry(_ id: ServerID) { leftBehind[id] = nil }
}
