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
    private let configuration: ServerConfiguration

    init(
        _ host: ReplicaHost, _ dialect: JMXDialect, _ configuration: ServerConfiguration,
        on loop: any EventLoop
    ) {
        self.loop = loop
        self.turns = ServerTurns(of: host.loop, on: loop)
        self.host = NIOLoopBound(host, eventLoop: host.loop)
        self.dialect = dialect
        self.configuration = configuration
    }

    func bodyBound(_ request: HTTPRequest) -> EventLoopFuture<HTTPBodyBound> {
        loop.makeSucceededFuture(HTTPBodyBound(sizeMax: 0))
    }

    func respond(_ request: HTTPRequest) -> EventLoopFuture<HTTPResponse> {
        guard request.method == .GET || request.method == .HEAD else {
            return loop.makeSucceededFuture(.plain(.methodNotAllowed, "use GET"))
        }
        return turns.take { [host] in JMXBeans(of: host.value.replica, Clock.now()) }
            .map { [dialect, configuration] beans in
                HTTPResponse(
                    .ok, PrometheusText.mediaType,
                    beans.text(in: dialect, configuration)
                        + ProcessMetrics.text(hasLaterNames: true))
            }
    }
}
