// What a supervisor must know without a connection to the hosts: one of them may hang.

package import EnsemblePlan
import ServerHosts
import ServerProbes

extension ManagedEnsemble {
    /// Asks the leader for the servers that it hears; `last` is the server that led the last time.
    ///
    /// - Returns: Nil if no leader of this ensemble tells that.
    package func leaderReport(last: Int?) -> LeaderReport? {
        let all = ServerFolder.all(of: spec, in: folder.path)
        for asked in [all.filter { $0.server.id == last }, all] {
            for (server, answer) in zip(asked, ProbeAddress.ask("mntr", asked.map(\.clientPlace))) {
                guard let ids = ServerFigures(answer)["zk_learner_ids"] else { continue }
                // Another ensemble may have taken the port.
                let settings = ProbeAddress.ask("conf", [server.clientPlace])[0] ?? ""
                if server.isDataDirectory(shownIn: settings) == false { continue }
                return LeaderReport(
                    leader: server.server.id,
                    learners: ids.split { !$0.isNumber }.compactMap { Int($0) })
            }
        }
        return nil
    }

    /// Returns those of the servers that report a fault of their disk, process or links.
    package func sick(among ids: [Int]) -> [Int] {
        let asked = ServerFolder.all(of: spec, in: folder.path).filter {
            ids.contains($0.server.id)
        }
        return zip(asked, ProbeAddress.diagnoses(asked.map(\.clientPlace)))
            .filter { $1?.isEmpty == false }.map(\.0.server.id)
    }

    /// Returns those of the servers that serve clients; an observer may follow a follower.
    package func serving(among ids: [Int]) -> [Int] {
        let asked = ServerFolder.all(of: spec, in: folder.path).filter {
            ids.contains($0.server.id)
        }
        let answers = ProbeAddress.ask("srvr", asked.map(\.clientPlace), milliseconds: 500)
        return zip(asked, answers).filter { ![nil, "read-only"].contains(ServerSummary($1).mode) }
            .map(\.0.server.id)
    }
}
