// Zones: groups of hosts that can fail together.

import Configuration
import EnsemblePlan

extension EnsembleSpec {
    /// The zones of the voters, sorted.
    package var zones: [String] {
        Set(servers.filter { !$0.isObserver }.compactMap(\.zone)).sorted()
    }

    /// Returns the zones whose loss would end the quorum, while the servers `down` are away too.
    package func criticalZones(down: Set<Int> = []) -> [String] {
        zones.filter { zone in
            let voters = servers.filter { !$0.isObserver }.map {
                QuorumArithmetic.Voter(
                    group: $0.group, weight: $0.weight ?? 1,
                    isServing: $0.zone != zone && !down.contains($0.id))
            }
            return QuorumArithmetic(voters).mayFail == nil
        }
    }

    /// Returns a sentence about these zones; nil without zones.
    package func zoneSummary(down: Set<Int> = [], of unit: String = "zone") -> String? {
        guard !zones.isEmpty else { return nil }
        let critical = criticalZones(down: down)
        return critical.isEmpty
            ? "The ensemble survives the loss of any one \(unit)"
            : "The loss of \(unit) \(critical.joined(separator: " or ")) would stop the ensemble"
    }

    /// The zone for a further server: the one with the fewest voters.
    package var emptiestZone: String? {
        func count(_ zone: String) -> Int { servers.count { !$0.isObserver && $0.zone == zone } }
        return zones.min { count($0) < count($1) }
    }

    /// Returns the voter that leaves next: a dead one, else one of the fullest zone, else the last place.
    package func nextToLeave(isServing: (ServerSpec) -> Bool) -> ServerSpec? {
        let voters = servers.filter { !$0.isObserver }
        func weight(_ server: ServerSpec) -> (Int, Int, Int, Int) {
            let neighbours = voters.count { $0.zone == server.zone }
            return (
                isServing(server) || ChangeMutant.scaleIgnoresHealth.isOn ? 0 : 1,
                ChangeMutant.scaleIgnoresZones.isOn ? 0 : neighbours,
                ChangeMutant.scaleByID.isOn ? 0 : server.rank.place, server.id
            )
        }
        return voters.max { weight($0) < weight($1) }
    }

    /// Returns the free spares that keep the spread in place of a server; those of its zone come first.
    package func spares(
        for id: Int, besides more: [RepairSpec.Spare] = [], except usedHosts: [String]
    ) -> [RepairSpec.Spare] {
        guard let place = servers.firstIndex(where: { $0.id == id }) else { return [] }
        let (zone, critical) = (servers[place].zone, Set(criticalZones()))
        var used = Set((usedHosts + servers.map(\.host)).map { $0.lowercased() })
        let fitting = (more + (repair?.spares ?? [])).filter { spare in
            var after = self
            after.servers[place].zone = spare.zone
            return used.insert(spare.host.lowercased()).inserted
                && critical.isSuperset(of: after.criticalZones())
        }
        return fitting.filter { $0.zone == zone } + fitting.filter { $0.zone != zone }
    }
}
