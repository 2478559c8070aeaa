import AviaryRecords
import Quorum

// Runs with clones of voters, or with disks that are left from an earlier ensemble. Both are outsiders.
// Other runs mix in servers that know neither check, as those of Apache ZooKeeper.

extension QuorumSimulation {
    func addCopies() {
        let voterCount = membership.voters.count
        switch random.below(5) {
        case 0, 1:
            // A clone has a host of its own, and no dial leads there.
            for _ in 0..<random.number(1...3) {
                let original = servers[random.below(voterCount)]
                let clone = SimulatedPeer(member: original.member, disk: ToyDisk())
                (clone.original, clone.isOutsider) = (original, true)
                servers.append(clone)
            }
        case 2, 3:
            for server in servers { server.disk = ToyDisk() }
            let founding = random.chance(1, in: 2) ? Founding(id: 7, isAgreed: true) : .unnumbered
            for _ in 0..<(voterCount - 1) / 2 {
                let leftover = servers[random.below(voterCount)]
                leftover.disk = Self.disk(isRecovered: false)
                (leftover.disk.founding, leftover.isOutsider) = (founding, true)
            }
        default:
            for server in servers { server.knowsCopies = random.chance(2, in: 3) }
        }
    }

    /// Puts off the first start of an outsider until there is an ensemble to harm.
    func delaysCopy(_ host: Int) -> Bool {
        let server = servers[host]
        guard options.hasCopies, server.isOutsider, server.life == 0 else { return false }
        guard insiders.allSatisfy(\.disk.founding.isAgreed) else {
            queue.schedule(.start(host: host), at: now + random.number(1000...500_000))
            return true
        }
        if let original = server.original {
            server.disk = original.disk
            server.disk.crash(kept: 0)
        }
        count(server.original == nil ? "leftover started" : "clone started")
        return false
    }

    func guardAgainstCopies(_ settings: inout QuorumSettings, _ server: SimulatedPeer) {
        guard options.hasCopies, server.knowsCopies else { return }
        if !server.disk.hasDatabase { server.disk.founding = .unknown }
        settings.founding = server.disk.founding
        settings.verifiesPeers = true
        settings.token = random.next()
    }

    /// Returns whether the ensemble keeps a majority with data if this server loses its disk.
    func mayLoseDisk(_ server: SimulatedPeer) -> Bool {
        guard server.original == nil else { return false }
        return server.isOutsider || !servers.contains { $0.isOutsider && $0.original == nil }
    }
}
