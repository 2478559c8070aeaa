import AviaryRecords
import Quorum
import ServerCore

// Isolates a leader from the other servers.
//
// The leader logs transactions that no other server has, and comes back as the learner of a leader
// that has not written anything yet. Only then must a server truncate its log. This case needs a
// planned fault, because clients write all the time.

extension EnsembleSimulation {
    /// The steps after a leader was isolated, in their order.
    enum StrandedStep {
        case quiet
        case back
        case frozen
    }

    /// Isolates the leader from all other servers, but not from its clients.
    func strandLeader(_ random: inout SeededGenerator) {
        guard let leader = random.pick(leaders), quietUntil < now else { return }
        count("stranded")
        for other in servers.indices where other != leader {
            network.block(from: leader, to: other)
            network.block(from: other, to: leader)
        }
        queue.schedule(
            .stranded(host: leader, .quiet), at: now + random.number(100_000...400_000))
        queue.schedule(
            .stranded(host: leader, .back), at: now + random.number(1_300_000...2_300_000))
    }

    /// Parts a server from the others, alone or with the leader.
    func cutOff(_ host: Int, _ random: inout SeededGenerator) {
        count("cut off")
        // Sessions expire only if the others are a majority.
        if random.chance(1, in: 2) { healNetwork() }
        let apart = [host] + (random.chance(1, in: 2) ? leaders : [])
        for one in apart {
            for other in servers.indices where !apart.contains(other) {
                network.block(from: one, to: other)
                network.block(from: other, to: one)
            }
        }
        guard random.chance(1, in: 2) else { return }
        queue.schedule(.stranded(host: host, .frozen), at: now + random.number(250_000...600_000))
    }

    func goOn(_ step: StrandedStep, _ host: Int) {
        guard !isCalm else { return }
        switch step {
        case .quiet: quietUntil = now + 2_500_000
        case .frozen: stands(host, for: 1_000_000)
        case .back:
            guard servers[host].replica != nil else { return healNetwork() }
            // It starts like a server of Apache ZooKeeper: with a snapshot of all logged
            // transactions.
            crash(host)
            servers[host].takesSnapshotAtStart = true
            healNetwork()
            queue.schedule(.start(host: host), at: now + 10_000)
        }
    }
}
