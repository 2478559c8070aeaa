import Certificates
import Configuration
import Formats
import NIOCore
import NIOHTTP1
import ServerCore
import ServerProbes

/// Sends the spans of requests to a collector, many at a time.
///
/// Nothing waits for the collector. If it is slow or missing, spans are dropped and counted.
///
/// The class is confined to the server's event loop. Text and connections are made on another one.
final class SpanSender {
    /// The time in which requests gather before they are sent.
    private static let delay = TimeAmount.seconds(1)
    /// The pause after a failure, unless the collector asks for another one.
    private static let usualPause = TimeAmount.seconds(10)
    /// The most requests that wait.
    private static let waitingMax = 2000
    /// The most requests that are sent at a time.
    private static let batchMax = 500

    private let collector: HTTPAddress
    private let resource: SpanBatch.Resource
    private let loop: any EventLoop
    private let httpLoop: any EventLoop
    private let serverLog: ServerLog
    private let count: (_ sent: Int, _ dropped: Int) -> Void
    private var waiting: [RequestTrace] = []
    /// Whether a batch is planned or on its way.
    private var isBusy = false
    private var hasFailed = false
    /// The end of the pause after a failure.
    private var pausedUntil = NIODeadline.distantPast
    private var repeatedLines = RepeatedLines()

    /// Creates a sender on the server's `loop`, whose connections are on `httpLoop`.
    ///
    /// `count` is told the numbers of spans.
    init(
        to collector: HTTPAddress, _ resource: SpanBatch.Resource, loop: any EventLoop,
        httpLoop: any EventLoop, serverLog: ServerLog,
        count: @escaping (_ sent: Int, _ dropped: Int) -> Void
    ) {
        self.collector = collector
        self.resource = resource
        self.loop = loop
        self.httpLoop = httpLoop
        self.serverLog = serverLog
        self.count = count
    }

    /// Keeps a request until the next batch, or drops it if too many wait.
    func take(_ trace: RequestTrace) {
        loop.assertInEventLoop()
        guard waiting.count < SpanSender.waitingMax else { return count(0, trace.spanCount) }
        waiting.append(trace)
        plan()
    }

    private func plan() {
        guard !isBusy, !waiting.isEmpty else { return }
        isBusy = true
        let this = NIOLoopBound(self, eventLoop: loop)
        loop.scheduleTask(deadline: max(pausedUntil, loop.now + SpanSender.delay)) {
            this.value.send()
        }
    }

    private func send() {
        let batch = SpanBatch(
            traces: Array(waiting.prefix(SpanSender.batchMax)), resource: resource,
            now: Clock.now(), seed: UInt64.random(in: .min ... .max))
        waiting.removeFirst(batch.traces.count)
        let spanCount = batch.traces.reduce(0) { $0 + $1.spanCount }
        let this = NIOLoopBound(self, eventLoop: loop)
        httpLoop.flatSubmit { [collector, httpLoop] in
            // OpenTelemetry's settings name a collector both with this path and without it.
            let end = collector.path.hasSuffix("/v1/traces") ? "" : "/v1/traces"
            var dial = Dial(host: collector.host, port: Int(collector.port), milliseconds: 10_000)
            if collector.isSecure { dial.useTLS() }
            let fetch = HTTPFetch(
                dial, method: "POST", path: collector.path + end, json: batch.json.text)
            return fetch.send(on: httpLoop)
        }
        .hop(to: loop).whenComplete { this.value.sent(spanCount, $0) }
    }

    /// Handles the answer of the collector, or its absence.
    private func sent(_ spanCount: Int, _ result: Result<HTTPFetch.Response, any Error>) {
        var problem: String?
        var refusedCount = spanCount
        var pause = SpanSender.usualPause
        switch result {
        case .success(let answer) where (200..<300).contains(answer.status):
            let text = String(buffer: answer.body)
            refusedCount = min(spanCount, SpanBatch.refusedCount(text))
            note(refused: refusedCount, of: spanCount, SpanBatch.reason(text))
        case .success(let answer):
            let reason = SpanBatch.reason(String(buffer: answer.body))
            problem =
                "it answers with the HTTP status \(answer.status)"
                + (reason.map { " (\(PlainText.short($0)))" } ?? "")
            pause = SpanSender.pause(retryAfter: answer.headers.first(name: "Retry-After"))
        case .failure(let error): problem = "\(error)"
        }
        count(spanCount - refusedCount, refusedCount)
        // One line is enough for a collector that stays away.
        if let problem, !hasFailed {
            serverLog.write(
                .warning,
                "No spans for \(collector) (aviary.otlpEndpoint): \(problem). Spans are dropped "
                    + "until it takes them; clients do not wait")
        } else if problem == nil, hasFailed {
            serverLog.write(.info, "\(collector) takes spans again")
        }
        hasFailed = problem != nil
        isBusy = false
        if hasFailed { pausedUntil = loop.now + pause }
        plan()
    }

    /// Returns the pause after an answer with this header: its seconds, but at most an hour.
    ///
    /// A date counts as no header.
    static func pause(retryAfter: String?) -> TimeAmount {
        retryAfter.flatMap { UInt64($0) }.map { TimeAmount.seconds(Int64(min($0, 3600))) }
            ?? usualPause
    }

    /// Logs what a collector says about a batch that it has accepted.
    private func note(refused: Int, of spanCount: Int, _ reason: String?) {
        guard refused > 0 || reason != nil else { return }
        let text =
            "\(collector) (aviary.otlpEndpoint) has refused \(refused) of \(spanCount) spans: "
            + PlainText.short(reason ?? "it gives no reason")
        let now = Clock.now().monotonicMilliseconds
        if let line = repeatedLines.line("spans", from: "collector", now: now, text) {
            serverLog.write(.warning, line)
        }
    }
}

extension RequestTrace {
    /// The number of spans for the request and its parts.
    var spanCount: Int { 1 + steps.count }
}
