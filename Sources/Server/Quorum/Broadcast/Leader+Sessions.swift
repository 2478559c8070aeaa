import AviaryMutants
import AviaryRecords

// Questions about sessions. A leader that is cut off may have a successor that expires them. So it
// answers only after a quorum has answered a later round of pings. A successor is then established
// after the question, and gives each session a full timeout from there.
//
// A REVALIDATE of session 0 asks only for this proof. Every leader answers it, after the touches that
// came before it, and without waiting for a disk.

extension Leader {
    /// Handles a learner's question whether a session may move to it.
    mutating func receivedRevalidate(
        _ packet: QuorumPacket, at index: Int, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        guard let asked = packet.revalidation else { return drop(link, &context) }
        if asked.session != .none {
            let touch = SessionTouch(session: asked.session, timeout: asked.timeout)
            context.effects.addLocal(.sessionsTouched(link, [touch]))
        }
        afterProof(.revalidateAsked(link, asked.session, timeout: asked.timeout), link, &context)
    }

    /// Adds an effect once a quorum has confirmed that this server still leads.
    ///
    /// `link`: the learner that has asked; nil for this server.
    mutating func afterProof(
        _ effect: QuorumEffect, _ link: LinkID?, _ context: inout PeerContext
    ) {
        if Mutant.leaseWithoutMajority.isOn { return context.effects.addLocal(effect) }
        syncs.add(effect, for: link)
        answerSyncs(&context)
    }

    /// Tells a learner whether a session may move to it.
    mutating func answerRevalidate(
        _ link: LinkID, _ session: SessionID, isValid: Bool, _ context: inout PeerContext
    ) {
        guard learners.contains(where: { $0.link == link && $0.isForwarding }) else { return }
        context.effects.send(link, QuorumPacket(session, isValid: isValid))
    }
}
