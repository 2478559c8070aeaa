import AviaryRecords

// A question outside of elections.

extension Election {
    /// Asks all voters which server leads, without an election of this server.
    mutating func ask(_ context: PeerContext) {
        for voter in context.everyVoter where voter != me {
            let question = Notification(
                state: .looking, leader: Vote.none.leader, zxid: Vote.none.zxid, round: round,
                epoch: Vote.none.epoch, configuration: context.notedConfiguration,
                ensemble: context.ensembleMark)
            outgoing.append((voter, question))
        }
    }
}
