// The deadlines of greetings and dials.

import AviaryRecords

extension ElectionMesh {
    /// Returns the time for the next call of `hitDeadline`.
    ///
    /// A delayed dial counts only if a frame waits for the server and an address is known. The
    /// address of a former member is not.
    func nextDeadline(isLooking: Bool, _ context: PeerContext) -> Int64? {
        var earliest = strangers.map(\.deadline).min()
        for (_, peer) in peers where peer.dialing != nil {
            guard let deadline = peer.dialDeadline else { continue }
            earliest = min(earliest ?? deadline, deadline)
        }
        guard isLooking else { return earliest }
        for (server, peer) in peers
        where peer.link == nil && peer.dialing == nil && peer.waiting != nil
            && isAnywhere(server, context)
        {
            earliest = min(earliest ?? peer.nextDial, peer.nextDial)
        }
        return earliest
    }

    mutating func hitDeadline(isLooking: Bool, _ context: inout PeerContext) {
        while let first = strangers.first, context.now >= first.deadline {
            strangers.removeFirst()
            context.effects.add(.electionClose(first.link))
        }
        for server in peers.keys.sorted() {
            guard let link = peers[server]?.dialing, let deadline = peers[server]?.dialDeadline,
                context.now >= deadline
            else { continue }
            context.effects.add(.electionClose(link))
            dialFailed(link, &context)
        }
        guard isLooking else { return }
        for server in peers.keys.sorted() where peers[server]?.waiting != nil {
            dial(server, &context)
        }
    }
}
