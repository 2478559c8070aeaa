package import AviaryRecords

/// Decides when a server moves on to the secret in its file, and whom it asks about theirs.
///
/// A server enters a phase when all other members have reached the one before. So two members are
/// never more than one phase apart, and always accept each other's logins and passwords. A server that
/// finds a member in a later phase enters that phase at once, because the member has seen all others.
package struct SecretChange: Sendable {
    /// How long a report counts: its server may have been replaced by an older release since.
    private static let reportLifetime: Int64 = 5000
    /// How long a server without a secret is left alone; it logs each question as an error.
    private static let restWithoutSecret: Int64 = 60_000
    private static let pauses: ClosedRange<Int64> = 250...30_000

    package private(set) var state: SecretState
    private var others: [ServerID] = []
    /// The last answer of each member, and whether it came with a login.
    private var reports: [ServerID: (report: SecretReport, isProved: Bool, time: Int64)] = [:]
    /// When to ask the other members again; nil if there is nothing to learn or to tell.
    private var nextRound: Int64?
    private var pause = pauses.lowerBound

    package init(_ state: SecretState, others: [ServerID], now: Int64) {
        (self.state, self.others) = (state, others)
        if state.phase != .complete { askAgain(now) }
    }

    /// Takes the secret in the server's file.
    package mutating func want(_ secret: ServerSecret, now: Int64) {
        if secret != state.wanted {
            state.want(secret)
            reports = reports.filter(\.value.isProved)
            askAgain(now)
        }
        decide(now)
    }

    /// Decides for a server without a secret file, which keeps a secret that it has shared with others.
    ///
    /// A single server with a new database takes `own`. One with earlier transactions may have come from
    /// Apache ZooKeeper, to which it must be able to return with its sessions.
    package mutating func lacksFile(isSingle: Bool, isNew: Bool, own: ServerSecret, now: Int64) {
        if isSingle, isNew, state == SecretState() {
            want(own, now: now)
            formerPasswordsHaveExpired(now: now)
        } else if !isSingle, state.wanted.isOwn {
            want(.off, now: now)
        }
    }

    package mutating func changed(others new: [ServerID], now: Int64) {
        guard new != others else { return }
        others = new
        reports = reports.filter { new.contains($0.key) }
        if state.phase < .required { askAgain(now) }
        decide(now)
    }

    /// Takes the result of a login in either direction; nil if the server did not know any secret.
    package mutating func heard(_ report: SecretReport?, from server: ServerID, now: Int64) {
        guard others.contains(server) else { return }
        let new = report ?? .withoutSecret
        let isNews = reports[server]?.report != new
        reports[server] = (new, report != nil, now)
        decide(now)
        // All members seem to be ready, but the reports of some are too old.
        if isNews, state.phase < .required, awaited.isEmpty { askAgain(now) }
    }

    /// Forgets that a member knew no secret, so that the next dial asks it again.
    package mutating func forgetRefusal(of server: ServerID) {
        if reports[server]?.isProved == false { reports[server] = nil }
    }

    /// Ends the change, because no session can have a former password any more.
    package mutating func formerPasswordsHaveExpired(now: Int64) {
        if state.phase == .required { advance(to: .complete, now) }
    }

    /// Returns the members to ask now.
    package mutating func due(now: Int64) -> [ServerID] {
        guard let time = nextRound, time <= now else { return [] }
        nextRound = state.phase == .complete ? nil : now + pause
        pause = min(2 * pause, Self.pauses.upperBound)
        guard state.hasSecret else { return [] }
        return others.filter { server in
            guard let last = reports[server], !last.isProved else { return true }
            return now - last.time >= (state.wanted == .off ? 0 : Self.restWithoutSecret)
        }
    }

    /// Whether to log in when dialing a server; nil if that server must be asked first.
    package func logsIn(at server: ServerID) -> Bool? {
        guard state.hasSecret, state.accepts(ServerSecret.off.id) else { return state.hasSecret }
        return others.contains(server) ? reports[server]?.isProved : false
    }

    /// The members for which the next phase waits.
    package var awaited: [ServerID] {
        guard state.phase < .required else { return [] }
        return others.filter { server in
            guard let report = reports[server]?.report else { return true }
            return report.wanted != state.wanted.id || report.phase < state.phase
        }
    }

    private mutating func decide(_ now: Int64) {
        let phases = reports.values.filter {
            $0.report.wanted == state.wanted.id && now - $0.time <= Self.reportLifetime
        }.map(\.report.phase)
        if let latest = phases.max() { advance(to: latest, now) }
        guard phases.count == others.count else { return }
        advance(to: .used, now)
        if phases.allSatisfy({ $0 >= .used }) { advance(to: .required, now) }
    }

    private mutating func advance(to phase: SecretPhase, _ now: Int64) {
        guard phase > state.phase else { return }
        state.advance(to: phase)
        askAgain(now)
    }

    private mutating func askAgain(_ now: Int64) {
        (nextRound, pause) = (now, Self.pauses.lowerBound)
    }
}
