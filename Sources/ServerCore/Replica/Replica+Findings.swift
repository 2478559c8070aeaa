import AviaryRecords
import Quorum
import Storage
import Tree

// What the data files turn out to lack, and how the operator learns of it.

extension Replica {
    /// The most znodes with an unknown ACL that the server names.
    private static let unknownACLCountMax = 20

    /// Reads the database from the disk, and reports all that was not as it should be.
    ///
    /// If whole files are gone, a server with other voters goes on without a database. So it does not
    /// vote, and its files stay until it has saved the leader's snapshot.
    func readFiles() throws(StorageError) -> (report: RecoveryReport, sessions: Database.Sessions) {
        do throws(StorageError) {
            let found = try database.recover(from: disk)
            tell(found.report)
            return found
        } catch {
            let isAlone = settings.quorum == nil || membership.voters == [settings.server]
            if isAlone, error.code == .damaged, !error.lacksHistory {
                var damage = error
                damage.advice +=
                    ". This server has no others: restore a backup, or what comes before the "
                    + "damage, with 'aviary restore'"
                throw damage
            }
            guard error.lacksHistory, !isAlone else { throw error }
            database.discard()
            let finding = "\(error.path): \(error.message)"
            log(
                .error,
                "\(finding). This server does not vote until the leader has sent its database. If "
                    + "no majority has the whole history: \(error.advice)")
            return (RecoveryReport(), [:])
        }
    }

    private func tell(_ report: RecoveryReport) {
        var findings = report.passedOver.map {
            "\($0.path): \($0.message). The server has started without this file"
        }
        for repair in report.repairs {
            guard repair.offset > 0 else {
                log(.warning, "\(repair.path): \(repair.reason). The server has removed it")
                continue
            }
            findings.append(
                "\(repair.path) at offset \(repair.offset): \(repair.reason). The server has cut "
                    + "the log off there. A crash leaves such an end; without a crash, an "
                    + "acknowledged write may be lost")
        }
        if let loss = report.acceptedLoss {
            findings.append("\(loss). The server runs without them, as its file acceptLoss allows")
        }
        if report.outOfOrderCount > 0 {
            findings.append(
                "The log has transactions after later ones (\(report.outOfOrderCount)). The "
                    + "server has applied them in the order of the log")
        }
        if let zxid = report.differsFrom, report.acceptedLoss == nil {
            metrics.add(.digestMismatchesCount)
            findings.append(
                "From transaction \(zxid) on, the tree from the files does not have the digests in "
                    + "the log. Files of different servers are mixed, or the leader had another tree"
            )
        }
        for finding in findings { log(.warning, finding) }
    }

    /// Names the znodes whose ACL neither the snapshot nor a later transaction has given.
    func reportUnknownACLs() {
        let paths = tree.znodesWithUnknownACL(countMax: Replica.unknownACLCountMax)
        guard !paths.isEmpty else { return }
        log(
            .warning,
            "The data has no ACL for \(paths.map(\.description).joined(separator: ", ")). Clients "
                + "get error -5 for such a znode, until the super user sets an ACL or deletes it")
    }
}
