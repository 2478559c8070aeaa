import AviaryRecords
import Quorum

// Runs after a recovery, in which lost servers come back with their former data. The servers of the
// side without a majority are the outsiders: they must stay as they are.

extension QuorumSimulation {
    private static let recoveryEpoch = Epoch(1001)

    /// The servers that are neither outsiders nor switched off.
    var insiders: [SimulatedPeer] { servers.filter { !$0.isOutsider && !$0.isSwitchedOff } }

    /// Gives recovered data to some servers, and former data to the others.
    func divideByRecovery() {
        let voterCount = membership.voters.count
        var voters = Array(servers.prefix(voterCount))
        for _ in 0..<random.number(1...(voterCount - 1) / 2) {
            voters.remove(at: random.below(voters.count)).isOutsider = true
        }
        for observer in servers.dropFirst(voterCount) {
            observer.isOutsider = random.chance(1, in: 2)
        }
        let isMajorityRecovered = random.chance(2, in: 3)
        // Former servers need not work: they may vote for a recovered server again and again.
        mustSettle = isMajorityRecovered
        for server in servers {
            server.disk = Self.disk(isRecovered: server.isOutsider != isMajorityRecovered)
        }
    }

    /// Returns a disk with one transaction that both sides have, and one that only this side has.
    static func disk(isRecovered: Bool) -> ToyDisk {
        let epoch = isRecovered ? recoveryEpoch : Epoch(2)
        var disk = ToyDisk.begun
        disk.append(
            [Epoch(1), epoch].map { Proposal(zxid: Zxid(epoch: $0, counter: 1), bytes: [0]) })
        disk.flush()
        disk.persistAccepted(epoch)
        disk.persistCurrent(epoch)
        if isRecovered { disk.firstEpoch = epoch }
        return disk
    }

    /// Checks that an outsider neither serves, nor promises an epoch, nor takes data.
    func checkOutsider(_ effect: QuorumEffect, _ host: Int) {
        guard servers[host].isOutsider else { return }
        switch effect {
        case .roleChanged(.looking): break
        case .roleChanged, .persistAcceptedEpoch, .persistCurrentEpoch, .append, .truncateLog,
            .loadSnapshot:
            let side =
                options.hasCopies ? "as a clone or a leftover" : "the other side of a recovery"
            fail("\(servers[host].member.id) joins \(side)")
        default: break
        }
    }
}
