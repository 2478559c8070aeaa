import AviaryJute
import AviaryRecords
import DequeModule
import Quorum
import Tree

// A learner that cannot catch up from the log gets the database as it was at one moment. Its master
// makes this snapshot in slices, and serves its clients and the other servers between them. The packets
// that follow the snapshot on the link wait until its end.

/// A snapshot for a learner that is not complete yet, and the packets behind it.
final class SnapshotTransfer {
    fileprivate let link: LinkID
    /// The tree; nil after its last slice.
    private var tree: FrozenTree?
    private var output = JuteWriter(capacity: 16 << 10)
    /// What the peer has sent on the link since the snapshot began.
    private var held = Deque<[UInt8]>()
    /// The bytes that were held since the last step.
    private var newCount = 0

    /// Begins with the present state of the replica.
    init(of replica: Replica, on link: LinkID) {
        self.link = link
        self.tree = FrozenTree(replica.tree)
        output.writeSnapshotSessions(replica.sessions.sorted)
    }

    /// Whether everything has been taken.
    var isComplete: Bool { tree == nil && held.isEmpty }

    fileprivate func hold(_ packets: [UInt8]) {
        held.append(packets)
        newCount += packets.count
    }

    /// Returns the next sends; nil if the tree was replaced.
    ///
    /// Their size is about `limitBytes` plus the bytes that were held since the last call. So the transfer
    /// ends under any load, and never holds much more than the size of the database.
    func next(limitBytes: Int) -> [[UInt8]]? {
        var room = limitBytes + newCount
        newCount = 0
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
        var goesOn = sendSlice(of: transfer)
        // A leader that still waits for its quorum has nothing else to do, and `initLimit` runs.
        while goesOn, role == .looking { goesOn = sendSlice(of: transfer) }
    }

    /// The time for the next slices, in monotonic milliseconds; nil if there is no transfer.
    var transferDeadline: Int64? { transfers.isEmpty ? nil : now.monotonicMilliseconds + 1 }

    /// Sends the next slice of each snapshot.
    func continueTransfers() {
        for transfer in transfers {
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
        guard let place = transfers.firstIndex(where: { $0.link == link }) else { return }
        transfers.remove(at: place).abandon()
    }

    /// Returns whether more slices follow.
    @discardableResult
    private func sendSlice(of transfer: SnapshotTransfer) -> Bool {
        let link = transfer.link
        guard let sends = transfer.next(limitBytes: settings.transferSliceBytes) else {
            endTransfer(on: link)
            emit(.quorumClose(link))
            peer?.quorumClosed(link, now: now.monotonicMilliseconds)
            return false
        }
        for bytes in sends { emit(.quorumSend(link, bytes)) }
        if transfer.isComplete { endTransfer(on: link) }
        return !transfer.isComplete
    }
}
