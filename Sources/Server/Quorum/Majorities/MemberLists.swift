import AviaryMutants
import AviaryRecords
import Configuration

/// The fixed member lists that are in use while restarts roll out an edited one.
///
/// The majorities of two lists need not overlap: servers 1 and 2 are a majority of three, and servers
/// 3, 4 and 5 are one of five. So a quorum must also be a quorum of each other list that counts:
///
/// - A list counts if its holders with data are a quorum of it, because they could elect by themselves.
///   Once it counts, each of its voters is a holder until it has shown another list.
/// - The list of the last leader counts until the next leader is established, because only its quorums
///   are sure to have all commits. Notifications pass it on.
/// - The list of a voter counts if that voter has chosen a server that this server's own list lacks.
/// - When another server shows a later epoch, each list that counts may have had that epoch's leader.
/// - A list does not count if it has no quorum without servers that cannot be reached and that this
///   server's own list lacks. The operator has given those up.
///
/// A server stores these lists, so they also count after all servers have restarted (`StoredLists`).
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
    /// The lists on disk.
    private var stored: [Membership] = []

    /// Begins with the lists on disk.
    init(stored: [Membership] = []) {
        self.stored = stored
        if !Mutant.storedListsIgnored.isOn { governing = stored }
    }

    /// Returns a member of a list that counts, if a running server has told its address.
    func member(_ server: ServerID) -> Member? {
        others.lazy.compactMap { $0.member(server) }.first {
            $0.role != .participant || outsiders[server] != nil
        }
    }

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
        governing = (governing + [list]).withDistinctQuorums
        noteOutsiders(of: list, own: own)
    }

    /// Handles a server with a later epoch than this one's.
    ///
    /// The holders of another list may have committed in that epoch. They may restart with this server's
    /// list afterwards, so their list must count until the next leader is established.
    mutating func heardLaterEpoch() {
        if !Mutant.rivalEpochForgotten.isOn { governing = needed }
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
            found += (holders.keys.sorted().compactMap { holders[$0]?.list } + others).filter {
                !$0.hasSameQuorums(as: own) && isHeldByQuorum($0, own: own)
            }
        }
        var counting: [Membership] = []
        for var list in found.withDistinctQuorums where !list.hasSameQuorums(as: own) {
            guard QuorumSystem(list).contains(present(in: list, own: own)) else { continue }
            list.members = list.members.map { outsiders[$0.id] ?? $0 }
            counting.append(list)
        }
        defer { others = counting }
        return !counting.hasSameQuorums(as: others)
    }

    /// Returns the lists that a restart needs, if the disk has other ones; the caller stores them.
    mutating func takeUnstored() -> [Membership]? {
        guard !needed.hasSameQuorums(as: stored) else { return nil }
        stored = needed
        return stored
    }

    /// Returns the lists that a notification passes on.
    func passedOn(own: Membership) -> [Membership] {
        let isOwnNeeded =
            governing.contains(where: own.hasSameQuorums)
            && holders.values.contains { !$0.list.hasSameQuorums(as: own) }
        let known = others.filter { $0.voters.allSatisfy { isKnown($0, own: own) } }
        return isOwnNeeded ? known + [own] : known
    }

    /// The lists by which a leader may have committed, or could commit now.
    private var needed: [Membership] {
        Array((governing + others).withDistinctQuorums.prefix(MemberLists.listCountMax))
    }

    /// Returns whether this server has the address of a voter.
    private func isKnown(_ voter: ServerID, own: Membership) -> Bool {
        own.isVoter(voter) || outsiders[voter] != nil
    }

    /// Returns the voters of a list that the operator has not given up.
    private func present(in list: Membership, own: Membership) -> [ServerID] {
        list.voters.filter { isKnown($0, own: own) && !gone.contains($0) }
    }

    private func isHeldByQuorum(_ list: Membership, own: Membership) -> Bool {
        let counts = others.contains(where: list.hasSameQuorums) && !Mutant.silentHolderIgnored.isOn
        let holding = present(in: list, own: own).filter { voter in
            holders[voter].map { $0.hasData && $0.list.hasSameQuorums(as: list) } ?? counts
        }
        return QuorumSystem(list).contains(holding)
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

extension [Membership] {
    /// The first of each group of lists with the same quorums.
    fileprivate var withDistinctQuorums: [Membership] {
        reduce(into: []) { if !$0.contains(where: $1.hasSameQuorums) { $0.append($1) } }
    }

    /// Compares two arrays of distinct lists, in any order.
    fileprivate func hasSameQuorums(as other: [Membership]) -> Bool {
        count == other.count && allSatisfy { other.contains(where: $0.hasSameQuorums) }
    }
}
