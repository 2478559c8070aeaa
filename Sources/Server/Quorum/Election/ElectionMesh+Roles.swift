import AviaryRecords

// What the peer tells and asks the mesh when its role changes.

extension ElectionMesh {
    /// Allows new dials to all servers at once, because an election begins.
    mutating func beginElection() {
        for server in peers.keys.sorted() {
            peers[server]?.nextDial = 0
            peers[server]?.redialDelay = FailoverTimes.electionRedial.lowerBound
        }
    }

    /// Repeats no earlier vote on new links, because the leader has changed without an election.
    ///
    /// These votes would elect the former leader again when it restarts.
    mutating func forgetVotes() {
        for server in peers.keys.sorted() {
            peers[server]?.last = nil
            peers[server]?.waiting = nil
        }
    }

    func hasLink(to server: ServerID) -> Bool { peers[server]?.link != nil }
}
