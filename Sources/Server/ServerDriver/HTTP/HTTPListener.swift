import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import SystemCalls

/// Listens for HTTP connections and passes each request to a responder.
///
/// It has its own event loop. So its requests take turns with those of ZooKeeper clients
/// (`ServerTurns`), and it can report that the server's loop is blocked.
final class HTTPListener: Sendable {
    /// The most connections for all requests; monitors need only a few.
    ///
    /// Further connections may only send health probes.
    private static let connectionCountMax = 256
    /// The most connections in total.
    ///
    /// Further ones are closed at once.
    private static let probeCountMax = 288

    private let loop: any EventLoop
    private let responder: any HTTPResponder
    private let idleTimeout: TimeAmount
    /// The TLS settings; nil if all connections are plain.
    private let security: PeerSecurity?
    private let connectionCount = NIOLockedValueBox(0)

    init(
        on loop: any EventLoop, _ responder: any HTTPResponder, idleTimeout: TimeAmount,
        security: PeerSecurity? = nil
    ) {
        self.security = security
        self.loop = loop
        self.responder = responder
        self.idleTimeout = idleTimeout
    }

    /// Opens the port.
    ///
    /// Without an address, it listens on all addresses of this machine.
    func open(address: String?, port: UInt16) -> EventLoopFuture<any Channel> {
        if let address, address != "0.0.0.0" { return bind(address, port) }
        return bind("::", port).flatMapError { [self] error in
            // If the port is in use, a second attempt does not help. If the machine has no IPv6,
            // IPv4 is enough.
            if (error as? IOError)?.errnoCode == SystemError.addressInUse.number {
                return loop.makeFailedFuture(error)
            }
            return bind("0.0.0.0", port)
        }
    }

    private func bind(_ address: String, _ port: UInt16) -> EventLoopFuture<any Channel> {
        ServerBootstrap(group: loop)
            .pausingWithoutDescriptors()
            .serverChannelOption(.backlog, value: 128)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { [self] channel in accept(channel) }
            .bind(host: address, port: Int(port)).hop(to: loop)
    }

    private func accept(_ channel: any Channel) -> EventLoopFuture<Void> {
        let count = connectionCount.withLockedValue { count in
            count += 1
            return count
        }
        channel.closeFuture.whenComplete { [connectionCount] _ in
            connectionCount.withLockedValue { $0 -= 1 }
        }
        guard count <= HTTPListener.probeCountMax, OpenFiles(channel).allows(.http) else {
            return channel.close()
        }
        return channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            try security?.accepted(channel)
            try pipeline.addHandler(IdleStateHandler(allTimeout: idleTimeout))
            try pipeline.configureHTTPServerPipeline(withErrorHandling: true)
            try pipeline.addHandler(
                HTTPHandler(responder, isCrowded: count > HTTPListener.connectionCountMax))
        }
    }
}
