import NIOCore
import NIOHTTP1
import ServerCore

/// Answers `/livez` and `/readyz` with a meaningful status code and a line with the reason.
///
/// A server is alive if it makes progress. That does not require a quorum, or an orchestrator would
/// restart all servers whenever the quorum is lost. A server is ready if it belongs to a quorum and
/// is up to date.
final class HealthCheck: Sendable {
    /// The paths of the probes.
    static let paths: Set<String> = ["/livez", "/readyz"]
    /// The time after which an event loop that does not respond counts as blocked.
    private static let patience = TimeAmount.seconds(5)

    private let host: NIOLoopBound<ReplicaHost>
    private let serverLoop: any EventLoop
    private let loop: any EventLoop
    private let control: ServerControl?

    /// Creates a health check.
    ///
    /// `loop` must not be the host's loop, because it must run when that one is blocked.
    init(_ host: ReplicaHost, on loop: any EventLoop) {
        self.host = NIOLoopBound(host, eventLoop: host.loop)
        self.serverLoop = host.loop
        self.loop = loop
        self.control = host.control
    }

    func livez() -> EventLoopFuture<HTTPResponse> { ask { $0.liveness($1) } }

    func readyz() -> EventLoopFuture<HTTPResponse> {
        guard let objection = control?.objection else { return ask { $0.readiness($1) } }
        return loop.makeSucceededFuture(.plain(.serviceUnavailable, "not ready: \(objection)"))
    }

    private func ask(
        _ question: @escaping @Sendable (Replica, Moment) -> ServerCondition
    ) -> EventLoopFuture<HTTPResponse> {
        let promise = loop.makePromise(of: HTTPResponse.self)
        let limit = loop.scheduleTask(in: HealthCheck.patience) {
            promise.succeed(
                .plain(
                    .serviceUnavailable,
                    "the event loop has not responded for "
                        + "\(HealthCheck.patience.nanoseconds / 1_000_000_000) s"
                ))
        }
        let host = host
        serverLoop.submit { question(host.value.replica, Clock.now()) }.hop(to: loop)
            .whenSuccess { condition in
                limit.cancel()
                promise.succeed(
                    .plain(condition.isGood ? .ok : .serviceUnavailable, condition.reason))
            }
        return promise.futureResult
    }
}
