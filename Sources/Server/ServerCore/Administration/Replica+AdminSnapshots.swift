import AviaryJute
package import AviaryRecords
import Configuration
import Formats
import Quorum
import Storage
import Tree

// The permission to download and to restore snapshots over HTTP, and the restore itself.

extension Replica {
    /// Whether a client may take and restore snapshots.
    ///
    /// Returns nil if so, else the refusal.
    ///
    /// `header`: `scheme credential`, as in an auth packet. Only a super user is accepted,
    /// unless the operator has said that all permissions on the root znode are enough.
    package func authorize(header: String?, address: [UInt8], subject: String?) -> AdminAnswer? {
        guard let header else {
            return AdminAnswer(error: "Auth info is missing for the command", status: 401)
        }
        guard let held = credentials(header, address: address, subject: subject) else {
            return AdminAnswer(error: "Not authenticated", status: 401)
        }
        if !settings.keys.admin.trustsRootACL {
            guard !held.contains(where: { $0.scheme == "super" }) else { return nil }
            return AdminAnswer(
                error:
                    "Not authorized: only the super user may do this. "
                    + AdminConfiguration.administratorAdvice, status: 403)
        }
        let acl = tree.acl(of: .root)
        guard Replica.allRights.allSatisfy({ access.allows($0, acl: acl, credentials: held) })
        else {
            return AdminAnswer(error: "Not authorized", status: 403)
        }
        return nil
    }

    /// Whether `authorize` accepts the client even without the permissions of `world:anyone`.
    ///
    /// Session ids are only for administrators, also if the root znode is open to every client.
    package func isAdministrator(header: String?, address: [UInt8], subject: String?) -> Bool {
        let held = header.flatMap { credentials($0, address: address, subject: subject) }
        guard let held else { return false }
        let acl = tree.acl(of: .root).filter { $0.identity != .anyone }
        // An empty ACL would allow everything.
        guard !acl.isEmpty, settings.keys.admin.trustsRootACL else {
            return held.contains { $0.scheme == "super" }
        }
        return Replica.allRights.allSatisfy { access.allows($0, acl: acl, credentials: held) }
    }

    /// Names a caller in the log: `an administrator (ip:10.0.0.7, digest:super)`.
    func administrator(_ identities: [Identity]) -> String {
        let shown = identities.filter { $0.scheme != "super" }.map(access.shown)
        let names = shown.map { "\($0.scheme):\($0.id)" }.joined(separator: ", ")
        return "an administrator (\(names))"
    }

    private static let allRights: [Permissions] = [.read, .write, .create, .delete, .admin]

    /// Returns the identities that the header proves; nil if it proves none.
    func credentials(
        _ header: String, address: [UInt8], subject: String?
    ) -> [Identity]? {
        let parts = header.split(separator: " ", maxSplits: 1)
        guard let scheme = parts.first else { return nil }
        if scheme == "x509" {
            return subject.map { access.identities(ofSubject: $0) }
        }
        return access.authenticate(
            scheme: ByteString(scheme),
            authentication: parts.count == 2 ? Array(parts[1].utf8) : nil, address: address)
    }

    /// Tells the other servers that a restore keeps this one busy, or that it no longer does.
    ///
    /// The first message must leave before the restore begins, so that is another event.
    package func announce(isBusy: Bool, _ now: Moment) {
        self.now = now
        peer?.announce(isBusy: isBusy, now: now.monotonicMilliseconds)
        settle()
    }

    /// Replaces the database by a snapshot.
    ///
    /// All previous data is lost.
    ///
    /// In an ensemble only the leader restores. The other servers get the data from the leader of
    /// the next election. If each server restored on its own, their histories could differ.
    package func restore(_ image: RawSpan, for caller: [Identity] = [], _ now: Moment)
        -> AdminAnswer
    {
        self.now = now
        if let refusal = refusalOfRestore { return refusal }
        do throws(StorageError) {
            return try restoreChecked(image, caller)
        } catch {
            metrics.add(.restoreErrorCount)
            return AdminAnswer(error: "\(error)", status: 500)
        }
    }

    /// The reason why this server cannot restore a snapshot; nil if it can.
    package var refusalOfRestore: AdminAnswer? {
        guard hasService else { return .notServing }
        guard isPrimary else {
            let leader = peer?.status.leader.map { "server \($0)" } ?? "the leader"
            return AdminAnswer(
                error: "only the leader can restore a snapshot: send it to \(leader)", status: 409)
        }
        return nil
    }

    private func restoreChecked(_ image: RawSpan, _ caller: [Identity]) throws(StorageError)
        -> AdminAnswer
    {
        // The snapshot is first loaded into a separate tree, so that an incomplete one does not
        // destroy the database.
        var trial = DatabaseLoader(DataTree(seed: seed))
        trial.reset()
        let trailer = try SnapshotImage.read(image, into: &trial)
        guard let restored = trailer.lastZxid else {
            return AdminAnswer(
                error: "the snapshot does not contain its last zxid "
                    + "(serializeLastProcessedZxid.enabled)", status: 500)
        }
        guard restored >= .zero, restored.epoch.rawValue < Int32.max - 1 else {
            return AdminAnswer(
                error: "the snapshot ends at \(restored), and no later epoch is possible",
                status: 500)
        }
        let logged = role == .standalone ? writes.lastZxid : peer?.status.lastLogged ?? .zero
        let zxid = max(restored, logged, lastZxid).next
        guard zxid.counter < UInt32.max else {
            return AdminAnswer(error: "zxid \(zxid) is the last of its epoch", status: 500)
        }
        log(
            .warning,
            "Restoring a snapshot of zxid \(restored): continuing at \(zxid), "
                + "for \(administrator(caller))")
        closeAllClients()
        abandonSnapshot()
        appendBatch()
        try disk.flush()
        writes.removeAll()
        do throws(StorageError) {
            try replaceDatabase(image, zxid)
        } catch {
            // Memory and disk may differ now, so no further step would be safe.
            failed(error)
            throw error
        }
        settle()
        return AdminAnswer([JSONValue.Field("last_zxid", .number(zxid.rawValue))])
    }

    private func replaceDatabase(_ image: RawSpan, _ zxid: Zxid) throws(StorageError) {
        let label = FormerHistory.Label(.replaced, lastZxid)
        try database.restore(image, at: zxid)
        // A client that kept its session would trust a lock that it took after the snapshot.
        sessions.replace(by: [:])
        preparation.pending = PendingChanges()
        if !membership.members.isEmpty { database.replaceMembership(by: membership, now) }
        checkLargeZnodes()
        readPolicy()
        try saveSnapshot(zxid, keepingFormerAs: label)
        guard let status = peer?.status else {
            writes.lastZxid = zxid
            return sessions.trackAll(now: now.monotonicMilliseconds)
        }
        if zxid.epoch > status.currentEpoch {
            if zxid.epoch > status.acceptedEpoch { try disk.persist(acceptedEpoch: zxid.epoch) }
            try disk.persist(currentEpoch: zxid.epoch)
        }
        peer?.databaseReplaced(
            QuorumHistory(
                lastLogged: zxid, acceptedEpoch: max(zxid.epoch, status.acceptedEpoch),
                currentEpoch: max(zxid.epoch, status.currentEpoch)),
            now: now.monotonicMilliseconds)
    }
}

extension AdminAnswer {
    static let notServing = AdminAnswer(
        error: "This ZooKeeper instance is not currently serving requests")
}
