package import AviaryJute
package import AviaryRecords
import Tree

// What clients hold by their ephemeral znodes. With numbers at the end of their names, they are a lock, an
// election or another queue, and the lowest number comes first. Without numbers, they are a group, such as the
// servers of an application.

/// A znode in a queue or a group.
package struct QueuedZnode: Equatable, Sendable {
    package let parent: Path
    package let name: ByteString
    /// The number that the server has appended to the name; nil in a group.
    package let number: Int32?
}

/// A member of a queue, with nil for what the caller may not read.
package struct QueueMember: Equatable, Sendable {
    package let name: ByteString
    package var session: SessionID?
    /// The time of its creation, in milliseconds since 1970.
    package var since: Int64?
    /// The beginning of its data: clients often write their name there.
    package var data: [UInt8]?
}

/// Finds all queues, through the ephemerals of some sessions in each turn of the server.
package final class QueueGathering {
    /// The most znodes after which a turn takes no further session.
    static let sliceSize = 1000
    /// The most ephemerals of one session.
    ///
    /// Older ones are left out, because a session cannot be divided.
    static let sessionMax = 2000

    private let owners: [SessionID]
    private var place = 0
    private let credentials: [Identity]

    /// Begins with the sessions that have ephemerals now.
    package init(_ replica: Replica, credentials: [Identity]) {
        self.owners = replica.tree.ephemeralOwners
        self.credentials = credentials
    }

    /// Returns the next znodes, and whether they are the last ones.
    package func next(_ replica: Replica) -> (znodes: [QueuedZnode], isLast: Bool) {
        let tree = replica.tree
        var visibility = Visibility(of: replica, for: credentials)
        var parents: [ZnodeIndex: Path?] = [:]
        var found: [QueuedZnode] = []
        var lookedAt = 0
        while place < owners.count, lookedAt < QueueGathering.sliceSize {
            let znodes = tree.newestEphemerals(
                of: owners[place], countMax: QueueGathering.sessionMax
            ).znodes
            place += 1
            lookedAt += 1 + znodes.count
            for znode in znodes {
                guard let parent = tree.parent(of: znode) else { continue }
                let known = parents[parent]
                let path = known ?? visible(parent, tree, &visibility)
                if known == nil { parents[parent] = .some(path) }
                guard let path else { continue }
                found.append(
                    QueuedZnode(
                        parent: path, name: tree.name(of: znode),
                        number: tree.sequenceNumber(of: znode)))
            }
        }
        return (found, place == owners.count)
    }

    /// Returns the path of a znode if the caller can list its children.
    private func visible(
        _ znode: ZnodeIndex, _ tree: DataTree, _ visibility: inout Visibility
    ) -> Path? {
        let path = tree.path(of: znode)
        return visibility.canList(path) ? path : nil
    }
}

/// The queues that a gathering has found.
package struct QueueBook: Sendable {
    /// The most queues that are counted; further ones are left out.
    static let queuesMax = 10_000

    /// A queue or group: the number of its members, and the first of them.
    package struct Queue: Sendable {
        /// Whether the members have numbers, and stand in their order; else they have that of their names.
        package let isOrdered: Bool
        package var count = 0
        package fileprivate(set) var first: [(name: ByteString, number: Int32?)] = []
    }

    /// A znode can have a queue and a group below it.
    private struct Place: Hashable {
        let path: Path
        let isOrdered: Bool
    }

    private let membersMax: Int
    private var queues: [Place: Queue] = [:]

    /// Creates an empty book, which keeps this many members of each queue.
    package init(membersMax: Int) { self.membersMax = membersMax }

    /// Adds znodes in any order.
    package mutating func add(_ znodes: [QueuedZnode]) {
        for znode in znodes {
            let isOrdered = znode.number != nil
            let place = Place(path: znode.parent, isOrdered: isOrdered)
            guard queues.count < QueueBook.queuesMax || queues[place] != nil else { continue }
            queues[place, default: Queue(isOrdered: isOrdered)].add(znode, membersMax)
        }
    }

    /// Returns the longest queues, and behind them the largest groups.
    ///
    /// If there are too many, each kind has at least half of the places.
    package func longest(_ countMax: Int) -> [(path: Path, queue: Queue)] {
        let sorted = queues.sorted { left, right in
            left.value.count == right.value.count
                ? left.key.path < right.key.path : left.value.count > right.value.count
        }
        let ordered = sorted.filter(\.value.isOrdered)
        let groups = sorted.filter { !$0.value.isOrdered }
        let first = ordered.prefix(max(countMax - groups.count, countMax / 2))
        return (first + groups.prefix(countMax - first.count)).map { ($0.key.path, $0.value) }
    }
}

extension QueueBook.Queue {
    fileprivate mutating func add(_ znode: QueuedZnode, _ membersMax: Int) {
        count += 1
        let own = (znode.number ?? 0, znode.name)
        if let last = first.last, first.count == membersMax, (last.number ?? 0, last.name) < own {
            return
        }
        let place = first.firstIndex { ($0.number ?? 0, $0.name) > own } ?? first.count
        first.insert((znode.name, znode.number), at: place)
        if first.count > membersMax { first.removeLast() }
    }
}

extension Replica {
    /// Whether a znode has exactly one child.
    package func hasOneChild(_ path: Path) -> Bool {
        tree.find(path).map { tree.stat(of: $0).numChildren == 1 } ?? false
    }

    /// The most bytes of the data of a queue's member.
    private static let labelMax = 100

    /// Returns members of a queue or group; those that have left it since are missing.
    package func members(
        _ names: [ByteString], ofQueue path: Path, credentials: [Identity]
    ) -> [QueueMember] {
        var visibility = Visibility(of: self, for: credentials)
        guard visibility.canList(path) else { return [] }
        return names.compactMap { name in
            guard let index = tree.find(path.appending(name)) else { return nil }
            var member = QueueMember(name: name)
            guard visibility.canRead(index) else { return member }
            let stat = tree.stat(of: index)
            if stat.ephemeralOwner != 0 { member.session = SessionID(stat.ephemeralOwner) }
            member.since = stat.ctime
            if tree.dataLength(of: index) <= Replica.labelMax { member.data = tree.data(of: index) }
            return member
        }
    }
}
