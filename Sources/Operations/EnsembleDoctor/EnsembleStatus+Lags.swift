internal import Ensembles
internal import ServerProbes
import SystemCalls

// How far servers are behind the leader, also while the leader makes thousands of changes a second.

extension EnsembleStatus {
    /// The most transactions that a healthy server lacks.
    static let lagMax = 1000
    /// The seconds after which a healthy server has what the leader had.
    private static let patience = 1.0

    /// Returns how many of the leader's transactions each server lacks, by id.
    ///
    /// The servers answer at different moments. So if a server lacks many transactions, `lookAgain` asks
    /// the servers again, until that server has what the leader had at first, or a second is over.
    func lags(lookAgain: () -> EnsembleStatus) -> [Int: Int] {
        guard let leader else { return [:] }
        func lags(in status: EnsembleStatus) -> [Int: Int] {
            let known = status.servers.compactMap { server in
                server.lag(behind: leader).map { (server.id, $0) }
            }
            return Dictionary(known) { $1 }
        }
        var found = lags(in: self)
        let end = MonotonicClock.seconds() + EnsembleStatus.patience
        while found.values.contains(where: { $0 > EnsembleStatus.lagMax }),
            MonotonicClock.seconds() < end
        {
            MonotonicClock.sleep(milliseconds: 50)
            found.merge(lags(in: lookAgain())) { $1 }
        }
        return found
    }
}
