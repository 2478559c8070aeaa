// Applies the rule of UpToDate.swift to all servers of an ensemble.

package import EnsemblePlan
package import ServerProbes

extension EnsembleView {
    /// A server that is at most this many transactions behind counts as up to date, because the
    /// leader was asked at another moment.
    private static let lagMax = 1000

    /// Decides which servers are up to date: those that serve in the leader's epoch, if the leader
    /// counts as many.
    ///
    /// `places` and `summaries` belong to `servers`, in the same order.
    package mutating func judge(_ places: [ServerPlace], _ summaries: [ServerSummary]) {
        guard let leader = servers.firstIndex(where: { $0.mode == .leader }),
            let last = summaries[leader].zxid
        else { return }
        // Observers can follow a follower; then the leader does not count them.
        let others = servers.count { $0.mode == .follower }
        let figures = ServerFigures(ServerPlace.ask("mntr", [places[leader]])[0])
        let isTrusted = figures.syncedLearners.map { $0 >= others } ?? true
        for place in servers.indices {
            guard servers[place].mode != nil else { continue }
            let lag = summaries[place].zxid?.lag(behind: last)
            servers[place].lag = lag
            servers[place].isSynced =
                place == leader
                || (isTrusted && lag.map { $0 <= EnsembleView.lagMax } ?? false)
        }
    }
}
