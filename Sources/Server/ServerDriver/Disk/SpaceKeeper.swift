import AviaryRecords
import NIOCore
import NIOPosix
import ServerCore
import Storage

/// Runs a `SpacePurge` as the log grows, and asks for the snapshots that it needs.
///
/// The class is confined to the replica's event loop.
final class SpaceKeeper {
    private unowned let host: ReplicaHost
    private let purge: SpacePurge
    private let pool: NIOThreadPool
    private var logSizeMax: Int64 = 0
    /// The bytes of log since the last snapshot began.
    private var logSize: Int64 = 0
    /// The same since the last check began.
    private var uncheckedSize: Int64 = 0
    private var isChecking = false
    /// The last transaction when the last snapshot began.
    private var lastWanted = Zxid.none

    /// `pool`: the thread that writes snapshots.
    init(of host: ReplicaHost, _ purge: SpacePurge, pool: NIOThreadPool) {
        self.host = host
        self.purge = purge
        self.pool = pool
    }

    func logged(_ entries: [LogEntry]) {
        let size = entries.reduce(0) { $0 + Int64($1.bytes.count) }
        logSize += size
        uncheckedSize += size
        if uncheckedSize >= min(logSizeMax / 8, 64 << 20) { check() }
    }

    /// Handles the beginning of a snapshot.
    func rolled() {
        (logSize, lastWanted) = (0, host.replica.shown.lastZxid)
    }

    func check() {
        guard !exchange(&isChecking, with: true) else { return }
        uncheckedSize = 0
        let (loop, size) = (host.loop, host.replica.snapshotSize)
        let keeper = NIOLoopBound(self, eventLoop: loop)
        pool.submit { [purge] _ in
            let result = Result { try purge.run(snapshotSize: size) }
            loop.execute { keeper.value.checked(result) }
        }
    }

    private func checked(_ result: Result<SpacePurge.Outcome, any Error>) {
        isChecking = false
        guard !host.isStopped else { return }
        switch result {
        case .failure(let error):
            logSizeMax = .max
            host.warn("purge", from: "failure", String(describing: error))
        case .success(let outcome):
            logSizeMax = outcome.logSizeMax
            if outcome.removedCount > 0 {
                host.warn(
                    "purge", from: "space",
                    "The disk is short of room, so the server has purged old snapshots and logs early. "
                        + "Snapshots left: \(outcome.keptCount). A larger disk keeps more history")
            }
            let last = host.replica.shown.lastZxid
            let isWanted = outcome.wantsSnapshot && last > max(outcome.newest, lastWanted)
            if isWanted || logSize > logSizeMax { host.tell { $0.makeRoom($1) } }
        }
    }
}
