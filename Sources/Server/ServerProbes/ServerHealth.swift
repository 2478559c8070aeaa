// The health of one server, for probes: is it alive, and can it take clients?

/// The health of one server, judged from its answers.
package struct ServerHealth: Equatable, Sendable {
    /// Whether the server is alive, or ready.
    package let isGood: Bool
    /// The reason in one line.
    package let reason: String
    package init(_ isGood: Bool, _ reason: String) {
        self.isGood = isGood
        self.reason = reason
    }

    /// Returns whether the server is alive, which means that it makes progress.
    ///
    /// A quorum is not required. Otherwise, a probe would restart all servers whenever the quorum
    /// is lost.
    package static func alive(
        _ host: String, _ port: Int, milliseconds: Int, security: ClientSecurity = .ofEnvironment
    ) -> ServerHealth {
        let answer = FourLetterClient.ask(
            [
                FourLetterClient.Question(
                    "ruok", at: ProbeAddress(host: host, port: port, security: security))
            ],
            milliseconds: milliseconds)
        return alive(answer[0], at: "\(host):\(port)")
    }

    /// Returns whether the server is ready, which means that it is up to date in a quorum.
    package static func ready(
        _ host: String, _ port: Int, milliseconds: Int, security: ClientSecurity = .ofEnvironment
    ) -> ServerHealth {
        let answers = FourLetterClient.ask(
            ["srvr", "mntr"].map {
                FourLetterClient.Question(
                    $0, at: ProbeAddress(host: host, port: port, security: security))
            }, milliseconds: milliseconds)
        return ready(summary: answers[0], figures: answers[1], at: "\(host):\(port)")
    }

    /// Returns leader, follower, observer, standalone or read-only; nil if the server serves no
    /// clients.
    package static func mode(
        _ host: String, _ port: Int, milliseconds: Int, security: ClientSecurity = .ofEnvironment
    ) -> String? {
        let answer = FourLetterClient.ask(
            [
                FourLetterClient.Question(
                    "srvr", at: ProbeAddress(host: host, port: port, security: security))
            ],
            milliseconds: milliseconds)
        return ServerSummary(answer[0]).mode
    }

    /// Any answer proves that the server's event loop runs, even the refusal of `ruok`.
    static func alive(_ answer: String?, at place: String) -> ServerHealth {
        guard let answer, !answer.isEmpty else {
            return ServerHealth(false, "not alive: nothing at \(place) answers")
        }
        return ServerHealth(true, "alive")
    }

    /// Judges the answers to `srvr` and `mntr`.
    ///
    /// `srvr` is always allowed. `mntr`, if it is allowed, tells whether a learner has caught up.
    static func ready(summary: String?, figures: String?, at place: String) -> ServerHealth {
        guard let summary, !summary.isEmpty else {
            return ServerHealth(false, "not ready: nothing at \(place) answers")
        }
        guard let mode = ServerSummary(summary).mode else {
            return ServerHealth(false, "not ready: it has no quorum, and answers no client")
        }
        guard mode != "read-only" else {
            return ServerHealth(false, "not ready: it has no quorum and serves reads only")
        }
        let figures = ServerFigures(figures)
        if let state = figures["zk_peer_state"], !state.hasSuffix("broadcast") {
            return ServerHealth(false, "not ready: \(state)")
        }
        if mode == "leader", let size = figures.count("zk_quorum_size"),
            let synced = figures.count("zk_synced_followers"), synced < size / 2
        {
            return ServerHealth(
                false, "not ready: it leads, but \(synced) of \(size / 2) followers are up to date")
        }
        return ServerHealth(true, "ready: \(mode)")
    }
}
