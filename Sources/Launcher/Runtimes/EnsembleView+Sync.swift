// Applies the rule of UpToDate.swift to all servers of an ensemble.

import AviaryRecords
package import EnsemblePlan
package import ServerProbes

extension EnsembleView {
    /// Decides which servers are up to date: those that serve in the leader's epoch, if the leader
    /// counts as many.
    ///
    /// `places` and `summaries` belong to `servers`, in the same order.
    package mutating func judge(_ places: [ProbeAddress], _ summaries: [ServerSummary]) {
        guard let leader = servers.firstIndex(where: { $0.mode == .leader }),
            let last = summaries[leader].zxid
        else { return }
        let others = servers.count { $0.mode == .follower }
        let figures = ServerFigures(ProbeAddress.ask("mntr", [places[leader]])[0])
        let isTrusted = UpToDate.leaderCounts(figures.syncedLearners, followers: others)
        for index in servers.indices {
            guard servers[index].mode != nil else { continue }
            let lag = summaries[index].zxid?.lag(behind: last)
            servers[index].lag = lag
            servers[index].isSynced =
                index == leader
                || (isTrusted && lag.map(UpToDate.allows) ?? false)
            // A server of another ensemble can have the same zxids. Only a leader of Aviary names its learners.
            let id = servers[index].id
            guard index != leader, let committed, committed.member(id) == nil,
                let learners = figures["zk_learner_ids"],
                !learners.split(whereSeparator: { !$0.isNumber }).contains("\(id)")
            else { continue }
            // An observer may follow a follower.
            let master = ServerFigures(ProbeAddress.ask("mntr", [places[index]])[0])[
                "zk_observer_master_id"]
            if master == nil || master == "\(servers[leader].id)" {
                servers[index].isSynced = false
            }
        }
    }
}
