import Quorum

// Tells the operator why a member serves no clients. Without it, an ensemble that never forms is silent.

/// The time in which a member has not served, as the log has seen it.
struct OutageLog {
    /// An election or a short copy needs no line.
    static let patienceSeconds: Int64 = 10

    var since: Int64?
    var isLogged = false
}

extension Replica {
    /// Logs once in each outage what this server waits for; the driver calls this every few seconds.
    package func reportOutage(_ now: Moment) {
        guard !isServing || isReadOnly, let peer, emptyVotersWarning == nil else {
            outageLog = OutageLog()
            return
        }
        let time = now.monotonicMilliseconds
        let since = outageLog.since ?? time
        outageLog.since = since
        guard !outageLog.isLogged, time - since >= OutageLog.patienceSeconds * 1000 else { return }
        outageLog.isLogged = true
        let advice =
            ". A majority of the voters must run, and reach each other's election and quorum ports"
        log(
            .warning,
            "Server \(settings.server) has not served for \(OutageLog.patienceSeconds) s: "
                + peer.obstacle(now: time) + (peer.waitsForOthers ? advice : ""))
    }
}
