import AviaryRecords

/// What is needed to explain a chosen request.
///
/// Nothing is kept for each request. What has happened to one follows from the times of whole
/// batches: see `StageTimestamps`.
struct RequestTracer {
    /// What is known about an answer before its path.
    struct Answer {
        let since: Int64
        let size: Int
        let code: ErrorCode
    }

    /// The most slow requests in a second that are explained.
    ///
    /// If all requests are slow, the explanations must not make them slower.
    private static let explainedMax = 100

    /// The answer that was chosen last.
    var answer: Answer?
    /// Followers and observers: when the leader's proposals came.
    var received: StageTimestamps
    /// When transactions were on the disk of this server.
    var logged: StageTimestamps
    private var second: (begin: Int64, count: Int) = (0, 0)

    init(_ settings: TracingSettings) {
        self.received = StageTimestamps(interval: settings.slowMilliseconds / 64)
        self.logged = StageTimestamps(interval: settings.slowMilliseconds / 64)
    }

    /// Whether there is time to explain one more slow request.
    mutating func hasRoom(_ now: Int64) -> Bool {
        if now - second.begin >= 1000 { second = (now, 0) }
        second.count += 1
        return second.count <= RequestTracer.explainedMax
    }
}
