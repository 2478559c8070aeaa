import AviaryRecords
import Quorum
import Storage
import Tree

// What the data files turn out to lack, and how the operator learns of it.

extension Replica {
    /// The most znodes with an unknown ACL that the server names.
    private static let unknownACLCountMax = 20

    /// Whether no other server can have the history.
    private var isAlone: Bool { settings.quorum == nil || membership.voters == [settings.server] }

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
            if isAlone, error.code == .damaged, !error.lacksHistory {
                var damage = error
                damage.advice +=
                    ". This server has no others: restore a backup, or what comes before the "
                    + "damage, with 'aviary restore DIR'"
                throw damage
            }
            guard error.lacksHistory, !isAlone else { throw error }
            database.discard()
            let finding = "\(error.path): \(error.message)"
            if !warnings.fileProblems.contains(finding) { warnings.fileProblems.append(finding) }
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
            let finding =
                repair.offset == 0
                ? "\(repair.path): \(repair.reason). The server has removed it"
                : "\(repair.path) at offset \(repair.offset): \(repair.reason). The server has cut "
                    + "the log off there. A crash leaves such an end; without a crash, an "
                    + "acknowledged write may be lost"
            // Nothing is lost for long if the file had no record, or if a leader sends it again.
            if repair.offset > 0, isAlone {
                findings.append(finding)
            } else {
                log(.warning, finding)
            }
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
        for finding in findings where !warnings.fileProblems.contains(finding) {
            log(.warning, finding)
            warnings.fileProblems.append(finding)
        }
    }

    /// The named znodes that still have no ACL.
    var znodesWithoutACL: [Path] {
        warnings.znodesWithoutACL.filter { tree.find($0).map(tree.acl(of:)) == ACL.unknown }
    }

    /// Names the znodes whose ACL neither the snapshot nor a later transaction has given.
    func reportUnknownACLs() {
        let paths = tree.znodesWithUnknownACL(countMax: Replica.unknownACLCountMax)
        defer { warnings.znodesWithoutACL = paths }
        guard !paths.isEmpty, paths != warnings.znodesWithoutACL else { return }
        log(
            .warning,
            "The data has no ACL for \(paths.map(\.inLog).joined(separator: ", ")). Clients "
                + "get error -5 for such a znode, until the super user sets an ACL or deletes it")
    }
}
