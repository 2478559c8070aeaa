import AviaryJute
import AviaryRecords
import Configuration
import Quorum

extension Replica {
    /// Takes settings that differ only in `LiveKeys` and in the users that can log in.
    ///
    /// Connections and sessions beyond a new limit stay. A client that has lost its login is disconnected.
    package func reload(_ new: ReplicaSettings, _ now: Moment) {
        self.now = now
        let old = exchange(&settings, with: new)
        access = AccessControl(new.access)
        (preparation.access, preparation.enforcesQuotas) = (access, new.keys.enforcesQuotas)
        clients.places.perAddressMax = new.keys.connectionsPerAddressMax
        clients.places.max = new.keys.connectionsMax
        (load.limits, load.countMax) = (new.keys.limits, Replica.outstandingMax(new, membership))
        handshakes = HandshakeThrottle(new.keys.limits, now: now.monotonicMilliseconds)
        if old.keys.snapshotTransactionCount != new.keys.snapshotTransactionCount
            || old.keys.snapshotLogSizeMax != new.keys.snapshotLogSizeMax
        {
            snapshots.adopt(new)
        }
        if let quorum = new.quorum {
            peer?.change(leaderTimeout: quorum.leaderTimeout)
            peer?.adoptMemory(of: quorum)
        }
        if old.memory != new.memory { measuredRoom = MeasuredRoom() }
        let revoked = old.access.identities(revokedBy: new.access)
        for connection in clients.sorted
        where connection.credentials.contains(where: revoked.contains) {
            logClosing(connection, "login", "its user has lost its password or its rights")
            close(connection)
        }
        settle()
    }
}

extension AccessSettings {
    /// Returns the identities that a client could no longer get with the same secret, or with the same rights.
    fileprivate func identities(revokedBy new: AccessSettings) -> Set<Identity> {
        let users =
            (logins ?? [:]).filter { new.logins?[$0.key] != $0.value }.map(\.key)
            + superUsers.filter { !new.superUsers.contains($0) }
        var all = Set(users.map { Identity(scheme: "sasl", id: ByteString($0)) })
        if let superDigest, superDigest != new.superDigest {
            all.insert(Identity(scheme: "digest", id: ByteString(superDigest)))
        }
        if let subject = certificateSuperUser, subject != new.certificateSuperUser {
            all.insert(Identity(scheme: "x509", id: ByteString(subject)))
        }
        return all
    }
}
