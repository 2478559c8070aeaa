import Configuration
import NIOCore
import NIOHTTP1
import ServerCore

/// Serves the names of the JMX exporter; like its Java agent, at every path.
final class JMXResponder: HTTPResponder {
    private let loop: any EventLoop
    private let turns: ServerTurns
    private let host: NIOLoopBound<ReplicaHost>
    private let dialect: JMXDialect
    private let server: NIOLoopBound<RunningServer>

    init(
        _ host: ReplicaHost, _ dialect: JMXDialect, _ server: RunningServer,
        on loop: any EventLoop
    ) {
        self.loop = loop
        self.turns = ServerTurns(of: host.loop, on: loop)
        self.host = NIOLoopBound(host, eventLoop: host.loop)
        self.dialect = dialect
        self.server = NIOLoopBound(server, eventLoop: host.loop)
    }

    func bodyBound(_ request: HTTPRequest) -> EventLoopFuture<HTTPBodyBound> {
        loop.makeSucceededFuture(HTTPBodyBound(sizeMax: 0))
    }

    func respond(_ request: HTTPRequest) -> EventLoopFuture<HTTPResponse> {
        guard request.method == .GET || request.method == .HEAD else {
            return loop.makeSucceededFuture(.plain(.methodNotAllowed, "use GET"))
        }
        return turns.take { [host, server] in
            (JMXBeans(of: host.value.replica, Clock.now()), server.value.present.configuration)
        }
        .map { [dialect] beans, configuration in
            HTTPResponse(
                .ok, PrometheusText.mediaType,
                beans.text(in: dialect, configuration)
                    + ProcessMetrics.text(hasLaterNames: true))
        }
    }
}
