import AviaryRecords
import Configuration
import Quorum

// Read-only mode (`readonlymode.enabled`): a server without a quorum serves reads to clients that
// accept stale data.

extension Replica {
    /// Plans read-only mode, because the server has begun to look for a quorum.
    ///
    /// It starts if the search takes long.
    func scheduleReadOnlyMode() {
        let isEnabled = settings.keys.readOnlyModeEnabled && settings.quorum != nil
        let delay = max(2000, Int64(settings.keys.tickTime))
        leaderless.endReadOnlyMode(restart: isEnabled ? now.monotonicMilliseconds + delay : nil)
    }

    /// Ends read-only mode, because there is a quorum or will be one.
    func leaveReadOnlyMode() {
        leaderless.endReadOnlyMode(restart: nil)
        sessions.removeAllLocal()
    }

    func enterReadOnlyMode() {
        let hasBegun = leaderless.beginReadOnlyMode(
            isLooking: role == .looking && former.label == nil, now: now.monotonicMilliseconds)
        guard hasBegun else { return }
        giveUpHold(.readOnly)
        log(.info, "READ-ONLY: there is no quorum. Clients can read data up to zxid \(lastZxid)")
    }

    /// Refuses a request that needs a quorum.
    ///
    /// Returns false if the request needs none.
    func refuseInReadOnlyMode(
        _ xid: Xid, _ type: OpCode, _ connection: Connection
    ) -> Bool {
        switch type.ordinary {
        case .sync, .check, .create, .create2, .createContainer, .createTTL, .delete,
            .deleteContainer, .setData, .setACL, .reconfig, .multi:
            refuse(xid, type, with: .notReadOnly, connection)
            return true
        default: return false
        }
    }
}
