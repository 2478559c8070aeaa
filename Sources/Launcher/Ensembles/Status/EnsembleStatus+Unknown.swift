// A server that this command cannot ask is unknown. It never counts as lost.

package import Messages
import ServerProbes

extension EnsembleStatus {
    /// Whether the servers that cannot be asked decide if there is a quorum.
    package var isQuorumUnknown: Bool {
        guard quorum.mayFail == nil else { return false }
        // A voter without a leader has tried the others itself.
        let answered = servers.filter { $0.hasAnswered && !$0.isObserver }
        guard answered.isEmpty || answered.contains(where: { $0.mode != nil }) else { return false }
        return quorum { $0.mode != nil || $0.isUnknown }.mayFail != nil
    }

    /// Whether a majority serves; a server that follows or leads proves that for unknown ones.
    package var hasQuorum: Bool {
        quorum.mayFail != nil
            || isQuorumUnknown && servers.contains { ["leader", "follower"].contains($0.mode) }
    }

    /// Whether a server follows, and the leader must be one whose client port is unknown.
    package var hasUnseenLeader: Bool {
        leader == nil && servers.contains(where: \.isAtUnknownPort)
            && servers.contains { ["follower", "observer"].contains($0.mode) }
    }

    /// The numbers of the quorum as text.
    package var quorumText: String {
        let (unknown, count) = (servers.count(where: \.isUnknown), servers.count)
        guard isQuorumUnknown else { return quorum.text }
        guard !hasQuorum else {
            return "a majority serves, but \(unknown) of \(count) servers cannot be asked from here"
        }
        return "quorum unknown: \(unknown) of \(count) servers cannot be asked from here"
    }

    /// Why the quorum is unknown, and what to do; nil if it is known.
    package var whyUnknown: Message? {
        guard isQuorumUnknown, let server = servers.first(where: \.isUnknown),
            let failure = server.failure
        else { return nil }
        let advice: Message =
            server.isElsewhere
            ? Message(failure.advice) : "To see more: \(run: .doctor, "--ensemble", name)"
        return "\(quorumText), and they may serve other clients. Server \(server.id) at "
            ++ "\(server.clientAddress): \(failure.description). \(advice)"
    }
}
