import AviaryJute
import AviaryRecords
import DequeModule
package import Quorum
import Tree

// A learner that cannot catch up from the log gets the database as it was at one moment. Its master
// makes this snapshot in slices, and serves its clients and the other servers between them. The packets
// that follow the snapshot on the link wait until its end.

/// A snapshot for a learner that is not complete yet, and the packets behind it.
final class SnapshotTransfer {
    /// A little less than a power of two, to which buffers grow.
    static let sliceBytes = 960 << 10

    fileprivate let link: LinkID
    /// The tree; nil after its last slice.
    private var tree: FrozenTree?
    private var output = JuteWriter(capacity: 16 << 10)
    /// What the peer has sent on the link since the snapshot began.
    private var held = Deque<[UInt8]>()
    /// The bytes that were held since the last step.
    private var newCount = 0
    private var heldSize = 0

    /// Begins with the present state of the replica.
    init(of replica: Replica, on link: LinkID) {
        self.link = link
        self.tree = FrozenTree(replica.tree)
        output.writeSnapshotSessions(replica.sessions.sorted)
    }

    /// Whether everything has been taken.
    var isComplete: Bool { tree == nil && held.isEmpty }

    /// The bytes that wait: packets, and the former state of changed znodes.
    fileprivate var backlog: Int { heldSize + (tree?.keptSize ?? 0) }

    fileprivate func hold(_ packets: [UInt8]) {
        // A small packet comes with room for many more.
        held.append(
            packets.capacity > 2 * packets.count ? Array(copying: packets.rawSpan) : packets)
        newCount += packets.count
        heldSize += packets.count
    }

    /// Returns the next sends; nil if the tree was replaced.
    ///
    /// Their size is about `limitBytes`, and more while new packets are held, so that the transfer ends.
    func next(limitBytes: Int) -> [[UInt8]]? {
        let extra = min(newCount, Self.sliceBytes)
        var room = limitBytes + extra
        newCount -= extra
        var sends: [[UInt8]] = []
        if let frozen = tree {
            switch frozen.next(limitBytes: room, into: &output) {
            case .abandoned: return nil
            case .more: room = 0
            case .complete:
                output.writeSnapshotEnd()
                output.writeSnapshotSignature()
                tree = nil
            }
            if !output.isEmpty { sends.append(output.copyBytes()) }
            output.removeAll()
        }
        while room > 0, let packets = held.popFirst() {
            room -= packets.count
            heldSize -= packets.count
            sends.append(packets)
        }
        return sends
    }

    fileprivate func abandon() { tree?.abandon() }
}

extension Replica {
    /// Sends the database on a link.
    func beginTransfer(on link: LinkID) {
        metrics.add(.snapCount)
        let transfer = SnapshotTransfer(of: self, on: link)
        transfers.append(transfer)
        sendSlice(of: transfer)
    }

    /// The time for the next slices, in monotonic milliseconds; nil if there is no transfer.
    var transferDeadline: Int64? {
        let isIdle = transfers.isEmpty && (backlogs.isEmpty || overfullLinks.isEmpty)
        return isIdle ? nil : now.monotonicMilliseconds + 1
    }

    /// Records the bytes that a link has not taken yet; 0 if it takes more.
    package func noteBacklog(_ size: Int, of link: LinkID) {
        backlogs[link] = size > 0 ? size : nil
    }

    /// Whether slices of a snapshot are leaving now.
    var isTransferring: Bool { transfers.contains { backlogs[$0.link] == nil } }

    /// The links for which more waits than the memory allows.
    private var overfullLinks: [LinkID] {
        var sizes = backlogs
        for transfer in transfers { sizes[transfer.link, default: 0] += transfer.backlog }
        let sizeMax = settings.memory.backlog(beside: tree.memorySize) + 2 * settings.bodySizeMax
        return sizes.filter { $0.value > sizeMax }.keys.sorted()
    }

    /// Sends the next slice of each snapshot whose link has room, and closes overfull links.
    func continueTransfers() {
        guard transferDeadline != nil else { return }
        for link in overfullLinks {
            log(
                .warning,
                "Closing the link to a server that is too far behind: the unsent writes would fill the memory. It connects again"
            )
            hangUp(link)
        }
        for transfer in transfers where backlogs[transfer.link] == nil {
            peer?.snapshotAdvanced(transfer.link, now: now.monotonicMilliseconds)
            sendSlice(of: transfer)
        }
    }

    /// Sends bytes on a quorum link, after a snapshot that has begun there.
    func send(_ bytes: [UInt8], on link: LinkID) {
        guard let transfer = transfers.first(where: { $0.link == link }) else {
            return emit(.quorumSend(link, bytes))
        }
        transfer.hold(bytes)
    }

    /// Gives up the snapshot on a link that has ended, if there is one.
    func endTransfer(on link: LinkID) {
        backlogs[link] = nil
        guard let place = transfers.firstIndex(where: { $0.link == link }) else { return }
        transfers.remove(at: place).abandon()
    }

    private func hangUp(_ link: LinkID) {
        endTransfer(on: link)
        emit(.quorumClose(link))
        peer?.quorumClosed(link, now: now.monotonicMilliseconds)
    }

    private func sendSlice(of transfer: SnapshotTransfer) {
        // A leader that still waits for its quorum has nothing else to do, and `initLimit` runs.
        let size = role == .looking ? SnapshotTransfer.sliceBytes : settings.transferSliceBytes
        guard let sends = transfer.next(limitBytes: size) else { return hangUp(transfer.link) }
        for bytes in sends { emit(.quorumSend(transfer.link, bytes)) }
        if transfer.isComplete { endTransfer(on: transfer.link) }
    }
}
