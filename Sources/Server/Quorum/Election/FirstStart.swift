package import AviaryRecords

// A quorum of empty servers cannot tell a new ensemble from one whose data is on the servers that it does
// not hear. If it must wait for these, only they or an operator end the wait.

/// A quorum of voters without data, which waits for other servers before it begins a history.
package struct FirstStart: Equatable, Sendable {
    /// For how long a waiting quorum counts as forming, in milliseconds.
    static let formingTime: Int64 = 300_000

    /// The voters that have shown that they have no data.
    package let empty: [ServerID]
    /// The members that are needed, and that this server has not heard.
    package let missing: [ServerID]
    /// How many servers `serverCount` needs beyond the members.
    package let unlistedCount: Int
    /// The servers without a vote that have shown a history.
    package let filled: [ServerID]
    /// Whether the health checks of Apache ZooKeeper's scripts must pass.
    ///
    /// That server would serve by now, so a script may start the missing servers only after such a check.
    /// The time is limited, because the same checks must show an outage.
    package let isForming: Bool
}

extension QuorumPeer {
    /// Returns that wait; nil in every other state.
    package func firstStart(now: Int64) -> FirstStart? {
        guard activity == .electing else { return nil }
        return election.newEnsemble?.wait(in: context.committed, now: now)
    }

    /// Lets the empty voters begin without the missing servers; returns false if they do not wait.
    package mutating func beginWithoutMissing(now: Int64) -> Bool {
        context.now = now
        guard let wait = firstStart(now: now) else { return false }
        for server in wait.empty where server != settings.myID {
            mesh.send(frame: VoterMessage.invitation(.zero, .zero).frame, to: server, &context)
        }
        consentToFirstStart()
        settle()
        return true
    }

    /// Takes the consent that an operator has given to this server or to another voter.
    mutating func consentToFirstStart() {
        guard election.newEnsemble != nil else { return }
        context.warn("An operator has let the empty servers begin without the missing ones")
        election.newEnsemble?.hasConsent = true
        election.checkNewEnsemble(context)
    }

    /// Logs at the start of an empty server that a quorum will not be enough.
    mutating func noteFirstStart() {
        guard election.newEnsemble != nil,
            settings.serverCount > 1
                || settings.firstStartNeedsAll && context.committed.voters.count > 1
        else { return }
        let (count, key) =
            settings.serverCount > 1
            ? ("\(settings.serverCount) servers", "aviary.serverCount")
            : ("all \(context.committed.voters.count) voters", "aviary.firstStartNeedsAll")
        context.note(
            "This server has no data. If another server has data, this one waits for a leader."
                + " A new ensemble begins only when \(count) run and none has data (\(key))")
    }
}
