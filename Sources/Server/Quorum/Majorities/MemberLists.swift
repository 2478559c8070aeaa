import AviaryMutants
import AviaryRecords
import Configuration

/// The fixed member lists that are in use while restarts roll out an edited one.
///
/// The majorities of two lists need not overlap: servers 1 and 2 are a majority of three, and servers
/// 3, 4 and 5 are one of five. So a quorum must also be a quorum of each other list that counts:
///
/// - A list counts if its holders with data are a quorum of it, because they could elect by themselves.
/// - The list of the last leader counts until the next leader is established, because only its quorums
///   are sure to have all commits. Notifications pass it on, so it survives one restart after the other.
/// - A list does not count if it has no quorum without servers that cannot be reached and that this
///   server's own list lacks. The operator has given those up.
///
/// No server must know which list is the newer one. While all lists have the same voters, none counts.
struct MemberLists {
    /// What the last notification of a voter has shown.
    private struct Holder {
        var list: Membership
        var hasData: Bool
    }

    /// The most servers that are remembered, because their ids come from the network.
    private static let serverCountMax = 512
    /// The most lists in `governing`, for the same reason.
    private static let listCountMax = 8

    /// The lists that count beside this server's own.
    private(set) var others: [Membership] = []
    /// Whether this server has no established leader; only then does it learn the lists of leaders.
    var isOpen = true
    private var holders: [ServerID: Holder] = [:]
    /// The lists by which a leader may have committed last; the own list can be among them.
    private var governing: [Membership] = []
    /// The voters that only other lists have.
    ///
    /// A server's own line often says 0.0.0.0, so its address comes from any list that has a real one.
    private(set) var outsiders: [ServerID: Member] = [:]
    /// The outsiders that were not heard since a dial has failed.
    private var gone: Set<ServerID> = []

    /// Returns the list of a server that was heard as a voter of it.
    func list(of server: ServerID) -> Membership? { holders[server]?.list }

    /// Records the list of a server; nil if it has none that matters.
    mutating func heard(_ list: Membership?, of server: ServerID, hasData: Bool, own: Membership) {
        gone.remove(server)
        holders[server] = nil
        guard let list, holders.count < MemberLists.serverCountMax || own.isVoter(server) else {
            return
        }
        holders[server] = Holder(list: list, hasData: hasData || Mutant.emptyHoldersCount.isOn)
        noteOutsiders(of: list, own: own)
    }

    /// Records a list by which a leader may have committed.
    mutating func mayGovern(_ list: Membership, own: Membership) {
        guard isOpen, governing.count < MemberLists.listCountMax else { return }
        if !governing.contains(where: list.hasSameQuorums) { governing.append(list) }
        noteOutsiders(of: list, own: own)
    }

    /// Handles an established leader: a quorum of its list has all commits now.
    mutating func established(by list: Membership?) {
        isOpen = false
        if let list { governing = [list] }
    }

    /// Handles a failed dial.
    mutating func cannotReach(_ server: ServerID) {
        guard outsiders[server] != nil, !Mutant.removedServersAwaited.isOn else { return }
        gone.insert(server)
        holders[server] = nil
    }

    /// Decides which lists count; returns whether that has changed.
    mutating func update(own: Membership) -> Bool {
        var found = Mutant.lastListForgotten.isOn ? [] : governing
        if !Mutant.rivalListIgnored.isOn {
            found += holders.keys.sorted().compactMap { holders[$0]?.list }.filter { list in
                !list.hasSameQuorums(as: own) && isHeldByQuorum(list)
            }
        }
        var counting: [Membership] = []
        for var list in found where !(counting + [own]).contains(where: list.hasSameQuorums) {
            guard QuorumSystem(list).contains(list.voters.filter { !gone.contains($0) }) else {
                continue
            }
            list.members = list.members.map { outsiders[$0.id] ?? $0 }
            counting.append(list)
        }
        defer { others = counting }
        return counting.count != others.count
            || !counting.allSatisfy { others.contains(where: $0.hasSameQuorums) }
    }

    /// Returns the lists that a notification passes on.
    func passedOn(own: Membership) -> [Membership] {
        let isOwnNeeded =
            governing.contains(where: own.hasSameQuorums)
            && holders.values.contains { !$0.list.hasSameQuorums(as: own) }
        return isOwnNeeded ? others + [own] : others
    }

    private func isHeldByQuorum(_ list: Membership) -> Bool {
        let same = holders.filter { $0.value.hasData && $0.value.list.hasSameQuorums(as: list) }
        return QuorumSystem(list).contains(same.keys)
    }

    private mutating func noteOutsiders(of list: Membership, own: Membership) {
        for member in list.members where member.role == .participant && !own.isVoter(member.id) {
            let isBetter =
                outsiders[member.id] == nil
                ? outsiders.count < MemberLists.serverCountMax : !member.election.isWildcard
            if isBetter { outsiders[member.id] = member }
        }
    }
}

extension Membership {
    /// Returns whether both lists have the same quorums; addresses and observers may differ.
    func hasSameQuorums(as other: Membership) -> Bool {
        voters == other.voters && groups == other.groups && weights == other.weights
    }
}
