package import AviaryRecords

/// The counters of one learner, for the operator.
package struct LearnerFigures: Equatable, Sendable {
    /// The learner's link.
    package let link: LinkID
    /// When the link was accepted, in monotonic milliseconds.
    package let establishedAt: Int64
    /// The id of the learner.
    package internal(set) var server = ServerID(-1)
    /// Whether the learner has the leader's history.
    package internal(set) var isSynchronized = false
    /// The number of packets received from the learner.
    package internal(set) var packetsReceived: Int64 = 0
    /// The number of transactions and pings sent to the learner.
    package internal(set) var packetsSent: Int64 = 0
    /// The number of writes and syncs forwarded for its clients.
    package internal(set) var requests: Int64 = 0
    /// The zxid of the last transaction sent to the learner.
    package internal(set) var lastZxid = Zxid.none

    init(link: LinkID, establishedAt: Int64) {
        self.link = link
        self.establishedAt = establishedAt
    }

    mutating func reset() {
        packetsReceived = 0
        packetsSent = 0
        requests = 0
        lastZxid = .none
    }
}

extension QuorumPeer {
    /// The counters of this server's observers, in the order of their arrival.
    ///
    /// Only a leader or an observer master has any.
    package var observerFigures: [LearnerFigures] {
        let learners = leader?.learners ?? learner?.observers?.learners ?? []
        let observers = learners.filter { $0.kind == .observer && $0.isForwarding }
        return observers.map { observer in
            var figures = observer.figures
            figures.server = observer.server
            figures.isSynchronized = observer.isSynchronized
            return figures
        }
    }

    /// The servers that have the history of this one, which leads them.
    package var learnersInStep: [ServerID] {
        leader?.learners.filter(\.isSynchronized).map(\.server) ?? []
    }

    /// Resets the counters of all observers.
    package mutating func resetObserverFigures() {
        for index in leader?.learners.indices ?? 0..<0 { leader?.learners[index].figures.reset() }
        for index in learner?.observers?.learners.indices ?? 0..<0 {
            learner?.observers?.learners[index].figures.reset()
        }
    }
}
