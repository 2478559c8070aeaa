import AviaryRecords
import Quorum
import Storage

/// Compares the data that servers read from their disks with the data that they have written.
final class StorageChecker {
    /// All transactions that any server has logged.
    ///
    /// A zxid has only one content.
    private var written: [Zxid: [UInt8]] = [:]
    /// Servers that have already read their disks in this run.
    private var started: Set<ServerID> = []
    /// The epochs that each server has successfully written.
    private var epochs: [ServerID: EpochFiles.Epochs] = [:]
    /// The first failure.
    private(set) var failure: String?

    /// A server that gets a wrong byte on purpose, and so logs other content than the rest.
    var misled: ServerID?

    private func fail(_ reason: String) {
        if failure == nil { failure = reason }
    }

    func appended(_ server: ServerID, _ entries: [LogEntry]) {
        for entry in entries where server != misled {
            if let other = written.updateValue(entry.bytes, forKey: entry.zxid),
                other != entry.bytes
            {
                fail("S4: \(server) logs \(entry.zxid) with different content than before")
            }
        }
    }

    /// Checks a server that has read its disk up to `last`; `durable` was on the disk before.
    func recovered(_ server: ServerID, _ entries: [LogEntry], last: Zxid, durable: Zxid) {
        if last < durable {
            fail("S18: \(server) reads its disk up to \(last), but \(durable) was durable")
        }
        // The data of a disk from before the run is not known yet.
        if started.insert(server).inserted { return appended(server, entries) }
        for entry in entries where written[entry.zxid] != entry.bytes {
            fail("S18: \(server) reads \(entry.zxid) with unknown content")
        }
    }

    /// Checks a server that has read its disk up to `last`, after a truncation to `target`.
    func tookBack(_ server: ServerID, to target: Zxid, last: Zxid) {
        if last != target {
            fail("S18: \(server) reads its disk up to \(last) after a truncation to \(target)")
        }
    }

    /// Checks the label of a former history: without slips, no leader lacks a committed transaction.
    func setAside(_ server: ServerID, as label: FormerHistory.Label) {
        if label.kind == .diverged { fail("S24: \(server) takes its history for diverged") }
    }

    /// Forgets the epochs of a server that has received an empty disk.
    func replaced(_ server: ServerID) { epochs[server] = nil }

    func persisted(_ server: ServerID, accepted: Epoch? = nil, current: Epoch? = nil) {
        var known = epochs[server] ?? EpochFiles.Epochs(accepted: .zero, current: .zero)
        if let accepted {
            if accepted < known.accepted {
                fail("S11: \(server) accepts epoch \(accepted) after \(known.accepted)")
            }
            known.accepted = accepted
        }
        if let current {
            if current < known.current || current > known.accepted {
                fail(
                    "S11: \(server) enters epoch \(current) after \(known.current), but accepted"
                        + " \(known.accepted)")
            }
            known.current = current
        }
        epochs[server] = known
    }

    func started(_ server: ServerID, _ found: EpochFiles.Epochs) {
        if let known = epochs[server],
            found.accepted < known.accepted || found.current < known.current
        {
            fail(
                "S11: \(server) starts with epochs \(found.accepted), \(found.current), but wrote"
                    + " \(known.accepted) and \(known.current)")
        }
        epochs[server] = found
    }
}
