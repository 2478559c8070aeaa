import AviaryMutants

/// Until when a client may rely on its session, and when it must ask for the next proof.
///
/// The reply to a `sync` proves that the leader knew the session after the request was sent. But the
/// leader expires the session a whole timeout after the last activity that it has heard of. The follower
/// passes on each activity a moment later, and can be lost before that. Then the leader knows only the
/// request before this one: the former proof, or the ping of an idle client, which is up to a third of
/// the timeout older. The trust ends a sixth of the timeout before the session can expire.
///
/// A server that has lost its leader without noticing can still break this rule. Only a resource
/// that checks fencing tokens is safe then.
package struct SessionTrust: Equatable, Sendable {
    /// When the last request with a proof was sent.
    package private(set) var provenAt: Int64
    /// The end of the trust.
    package private(set) var end: Int64
    /// When to ask for the next proof.
    package private(set) var renewal: Int64

    /// The last activity of the client that the leader certainly knows.
    private var heardAt: Int64

    /// Creates trust from the first request that the leader has answered after the client was idle.
    package init(sentAt: Int64, timeout: Int64) {
        self.init(sentAt: sentAt, heardAt: sentAt - timeout / 3, timeout: timeout)
    }

    private init(sentAt: Int64, heardAt: Int64, timeout: Int64) {
        self.heardAt = heardAt
        provenAt = sentAt
        end = Mutant.trustUnlimited.isOn ? sentAt + 1 << 40 : heardAt + timeout * 5 / 6
        renewal = sentAt + max(timeout / 6, 1)
    }

    /// Adds a proof.
    package mutating func prove(sentAt: Int64, timeout: Int64) {
        guard sentAt >= provenAt else { return }
        let isPassedOn = sentAt - provenAt >= timeout / 6
        self = SessionTrust(
            sentAt: sentAt, heardAt: max(isPassedOn ? provenAt : heardAt, sentAt - timeout / 3),
            timeout: timeout)
    }

    /// Puts off the next proof after a request that failed.
    package mutating func retry(now: Int64, timeout: Int64) {
        renewal = now + max(timeout / 6, 1)
    }
}
