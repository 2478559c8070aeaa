import AviaryRecords
import Configuration
import Quorum
import ServerCore

extension EnsembleSimulation {
    /// Returns the settings of a server, which the seed chooses.
    func settings(of server: SimulatedServer) -> ReplicaSettings {
        var quorum = QuorumSettings(
            myID: server.id, tickTime: EnsembleSimulation.tickTime, connectTimeout: 400)
        quorum.committedLogCountMax = 20
        quorum.snapshotPartSize = seed % 3 == 0 || powerGoesAt != nil ? .max : 1
        if seed % 9 >= 7, powerGoesAt == nil { quorum.pendingSizeMax = 500 }
        quorum.bootstrapPatience = 300
        (quorum.verifiesPeers, quorum.token) = (admin != nil, UInt64(now))
        quorum.snapshotSizeFactor = seed % 4 == 0 ? 0.33 : 0
        quorum.observerMasterPort = seed % 3 == 1 ? UInt16(EnsembleSimulation.observersPort) : nil
        quorum.observersKeepLog = observersKeepLog
        quorum.reconfigEnabled = isReconfiguring
        quorum.leaderTimeout = leaderTimeout
        // Server 2 stands for a leader without the extensions.
        quorum.resolvesExtendedWrites = speaksKeeper && server.id != ServerID(2)
        quorum.sendsSnapshotsOnly = movesLeader && seed % 13 == 7
        quorum.firstStartNeedsAll = slips?.firstStartNeedsAll ?? false
        quorum.sendsMarks = slips?.hasMarks ?? true
        // In some runs no server keeps connections, or server 3 stands for an earlier release.
        quorum.logsSessionMoves =
            (movesLeader || seed % 4 != 1 && powerGoesAt == nil)
            && (seed % 11 != 0 || server.id != ServerID(3))
        if sickness != nil {
            // The default limits, of 20 and 10 seconds.
            (quorum.initLimit, quorum.syncLimit, quorum.connectTimeout) = (100, 50, 5000)
            (quorum.logsSessionMoves, quorum.pendingSizeMax) = (true, .max)
            quorum.committedLogCountMax = seed % 2 == 0 ? 500 : 20
        }
        var settings = ReplicaSettings(
            server: server.id, quorum: quorum, membership: server.files.committed)
        if slips?.standalone == server.id {
            (settings.quorum, settings.membership) = (nil, Membership(version: 0, members: []))
        }
        settings.keys.reconfigEnabled = isReconfiguring
        settings.keys.standaloneEnabled = false
        settings.access.skipsACLs = true
        settings.lastSeenMembership = server.files.proposed
        settings.keys.tickTime = Int32(EnsembleSimulation.tickTime)
        settings.keys.snapshotTransactionCount = snapshotTransactionCount
        if sickness != nil {
            (settings.keys.sessionTimeoutMax, settings.keys.snapshotTransactionCount) = (
                40_000, 2000
            )
        }
        // Much happens between small slices.
        if seed % 5 < 2 || seed % 10 == 7 { settings.transferSliceBytes = 200 }
        settings.shares = ShareSettings()
        // With tiny turns, nearly every request and notification waits.
        if seed % 7 >= 5, powerGoesAt == nil {
            settings.shares.turnWork = 2
            settings.shares.wideWindow = 5000
            settings.shares.narrowWindow = 1
            settings.shares.notifiedPerTurn = 1
            settings.shares.sharedBytesMin = 4
            settings.shares.sliceSize = 1
        }
        return settings
    }
}
