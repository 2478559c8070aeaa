internal import Ensembles
internal import ServerProbes
import SystemCalls

// How far servers are behind the leader, also while the leader makes thousands of changes a second.

extension EnsembleStatus {
    /// Returns how many of the leader's transactions each server lacks, by id.
    ///
    /// The servers answer at different moments. So if a server lacks many transactions, `observe` asks
    /// the servers again, until that server has what the leader had at first, or a second is over.
    func lags(observe: () -> EnsembleStatus) -> [Int: Int] {
        guard let leader else { return [:] }
        func lags(in status: EnsembleStatus) -> [Int: Int] {
            let known = status.servers.compactMap { server in
                server.lag(behind: leader).map { (server.id, $0) }
            }
            return Dictionary(known) { $1 }
        }
        var found = lags(in: self)
        let end = MonotonicClock.seconds() + UpToDate.catchUpSeconds
        while found.values.contains(where: { !UpToDate.allows(lag: $0) }),
            MonotonicClock.seconds() < end
        {
            MonotonicClock.sleep(milliseconds: 50)
            found.merge(lags(in: observe())) { $1 }
        }
        return found
    }
}
