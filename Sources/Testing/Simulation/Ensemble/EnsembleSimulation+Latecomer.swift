import AviaryRecords
import Quorum
import ServerCore

// Changes the members while a learner joins: after the leader has offered its history, and before
// the learner serves clients. This case needs a planned fault, because the time is short.

extension EnsembleSimulation {
    /// Crashes a learner and waits for its return.
    func awaitLatecomer(_ random: inout SeededGenerator) {
        guard isReconfiguring, admin == nil else { return }
        let followers = servers.indices.filter {
            switch servers[$0].replica?.currentRole {
            case .following, .observing: true
            default: false
            }
        }
        guard let follower = random.pick(followers) else { return }
        latecomer = follower
        crash(follower)
    }

    /// Checks the packets of a leader for NEWLEADER to the returning learner.
    ///
    /// After this packet the answers of the learner are slow, and an operator changes the members.
    func greet(_ bytes: [UInt8], _ end: SimulatedNetwork.End, from leader: Int) {
        guard let latecomer, network.host(at: end.opposite) == latecomer,
            QuorumTranscript.holds(.newLeader, bytes)
        else { return }
        self.latecomer = nil
        network.slowDown(from: latecomer, to: leader, 20_000...200_000)
        guard clients[0].state == .connected, mayAsk else { return }
        count("latecomer")
        changeMembers(0)
    }
}
