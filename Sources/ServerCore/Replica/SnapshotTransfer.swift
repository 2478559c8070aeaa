import AviaryJute
import AviaryRecords
import Quorum
import Tree

// A learner that cannot catch up from the log gets the database as it was at one moment. Its master
// makes this snapshot in slices, and serves its clients and the other servers between them. The packets
// that follow the snapshot on the link wait until its end.

/// A snapshot for a learner that is not complete yet.
final class SnapshotTransfer {
    fileprivate let link: LinkID
    /// What the peer has sent on the link since the snapshot began.
    fileprivate var held: [[UInt8]] = []
    private let tree: FrozenTree
    private var output = JuteWriter(capacity: 16 << 10)

    /// Begins with the present state of the replica.
    init(of replica: Replica, on link: LinkID) {
        self.link = link
        self.tree = FrozenTree(replica.tree)
        output.writeSnapshotSessions(replica.sessions.sorted)
    }

    /// Returns about `limitBytes` more of the stream, which ends with a signature.
    func next(limitBytes: Int) -> (bytes: [UInt8], progress: SnapshotCursor.Progress) {
        let progress = tree.next(limitBytes: limitBytes, into: &output)
        if progress == .complete {
            output.writeSnapshotEnd()
            output.writeSnapshotSignature()
        }
        defer { output.removeAll() }
        return (output.copyBytes(), progress)
    }

    fileprivate func abandon() { tree.abandon() }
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
        transfer.held.append(bytes)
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
        let (bytes, progress) = transfer.next(limitBytes: settings.transferSliceBytes)
        if progress == .abandoned {
            endTransfer(on: link)
            emit(.quorumClose(link))
            peer?.quorumClosed(link, now: now.monotonicMilliseconds)
            return false
        }
        if !bytes.isEmpty { emit(.quorumSend(link, bytes)) }
        if progress == .more { return true }
        endTransfer(on: link)
        for packets in transfer.held { emit(.quorumSend(link, packets)) }
        return false
    }
}
