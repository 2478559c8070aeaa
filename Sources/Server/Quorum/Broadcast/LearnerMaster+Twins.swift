// Two joining servers with one id. Neither is a member, so no list says which one is meant.

import AviaryMutants
import AviaryRecords

extension QuorumPacket.Kind {
    /// The answer to an introduction whose id is in use; the data is 1 if the other server is alive.
    static let idInUse = QuorumPacket.Kind(rawValue: 103)
}

extension LearnerMaster {
    /// Refuses a server that is no member, if the learner with its id has itself replaced another one.
    ///
    /// Otherwise they would replace each other without end. A server that has only lost its link twice
    /// gets in when the last link has timed out.
    mutating func refusesTwin(_ server: ServerID, on link: LinkID, _ context: inout PeerContext)
        -> Bool
    {
        guard context.member(server) == nil, !Mutant.twinReplaces.isOn,
            let index = learners.firstIndex(where: { $0.server == server && $0.hasReplaced })
        else { return false }
        let since = learners[index].contestedSince ?? context.now
        learners[index].contestedSince = since
        let isAlive = learners[index].lastHeard > since + context.settings.tickTime / 4
        if isAlive, !learners[index].isTwinReported {
            learners[index].isTwinReported = true
            context.warn(
                "Two servers join with the id \(server). One is connected, and the other is refused."
                    + " Its log says so: give it another id")
        }
        context.effects.send(link, QuorumPacket(.idInUse, zxid: .zero, data: [isAlive ? 1 : 0]))
        drop(link, &context)
        return true
    }
}

extension Learner {
    /// Handles `idInUse`.
    mutating func refusedAsTwin(_ packet: QuorumPacket, _ context: inout PeerContext) {
        let id = context.settings.myID
        endAndRest(.idInUse(id: id), &context)
        guard packet.data == [1] else { return }
        context.dialsFrom = context.now + 5 * context.settings.tickTime
        context.warn(
            "Server \(master) refuses this server: another one has joined with the id \(id). Stop"
                + " this server, and start it with a new id and an empty data directory")
    }
}
