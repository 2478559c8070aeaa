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
    package static func alive(_ place: ProbeAddress, milliseconds: Int) -> ServerHealth {
        let answer = Probe.ask(["ruok"], [place], milliseconds: milliseconds)[0][0]
        return refusal("not alive", answer, at: place) ?? alive(try? answer.get(), at: place.text)
    }

    /// Returns whether the server is ready, which means that it is up to date in a quorum.
    package static func ready(_ place: ProbeAddress, milliseconds: Int) -> ServerHealth {
        let answers = Probe.ask(["srvr", "mntr"], [place], milliseconds: milliseconds)[0]
        return refusal("not ready", answers[0], at: place)
            ?? ready(
                summary: try? answers[0].get(), figures: try? answers[1].get(), at: place.text)
    }

    private static func refusal(
        _ verdict: String, _ answer: Result<String, ProbeFailure>, at place: ProbeAddress
    ) -> ServerHealth? {
        guard var failure = answer.failure else { return nil }
        if failure.kind == .silent, (try? place.security.configuration()) == nil,
            Probe.speaksTLS([place], milliseconds: 250)[0]
        {
            failure = ProbeFailure(
                .refused, "it answers only with TLS. \(ProbeFailure.needsTLS.advice)")
        }
        guard failure.kind == .refused else { return nil }
        return ServerHealth(false, "\(verdict): TLS with \(place.text) fails: \(failure)")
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
