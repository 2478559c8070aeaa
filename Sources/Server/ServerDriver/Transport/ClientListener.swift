import Certificates
import NIOCore
import NIOPosix
import NIOSSL

/// The protocols of a client port.
enum ClientPortKind {
    case plain
    case secure(TLSContext)
    /// Both plain connections and TLS: the first byte shows which.
    case unified(TLSContext)
}

/// Opens a client port and creates a handler for each connection, on the replica's event loop.
struct ClientListener {
    /// The most bytes in one read.
    ///
    /// This is the size of a full pipeline of small requests.
    private static let readSize = 64 << 10

    let host: ReplicaHost
    let kind: ClientPortKind
    let backlog: Int32
    /// The most TLS handshakes at the same time; 0 or less is no limit.
    let handshakesMax: Int
    /// Whether TLS connections are closed before the handshake while the server does not serve.
    let dropsHandshakesEarly: Bool

    func open(
        address: String?, port: UInt16, inherited: InheritedSockets?
    ) -> EventLoopFuture<any Channel> {
        let bound = NIOLoopBound(self, eventLoop: host.loop)
        let bootstrap = ServerBootstrap(group: host.loop)
            .pausingWithoutDescriptors()
            .serverChannelOption(.backlog, value: backlog > 0 ? backlog : Int32(4096))
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .leavingPortFree()
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.maxMessagesPerRead, value: 4)
            .childChannelOption(
                .recvAllocator,
                value: AdaptiveRecvByteBufferAllocator(
                    minimum: 512, initial: 2048, maximum: ClientListener.readSize)
            )
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.accept(channel) }
            }
        if let descriptor = inherited?.take(.client) {
            return bootstrap.withBoundSocket(descriptor)
        }
        if let address { return bootstrap.bind(host: address, port: Int(port)) }
        // Listen on IPv6 and IPv4, or only on IPv4 if the machine has no IPv6.
        let kept = NIOLoopBound(bootstrap, eventLoop: host.loop)
        return bootstrap.bind(host: "::", port: Int(port)).hop(to: host.loop).flatMapError { _ in
            kept.value.bind(host: "0.0.0.0", port: Int(port))
        }
    }

    private func accept(_ channel: any Channel) throws {
        let isPlain = if case .plain = kind { true } else { false }
        let files = OpenFiles(channel)
        guard files.allows(.fourLetterWord) else {
            let address = channel.remoteAddress?.rawBytes ?? [0, 0, 0, 0]
            host.replica.refusedForOpenFiles(address: address, limit: files.limit, Clock.now())
            host.perform()
            return channel.close(promise: nil)
        }
        let handler = ClientHandler(
            host: host, isPlain: isPlain,
            reachedFileLimit: files.allows(.session) ? nil : files.limit)
        let pipeline = channel.pipeline.syncOperations
        switch kind {
        case .plain: break
        case .secure(let context):
            guard handshakesMax <= 0 || host.replica.metrics.outstandingHandshakes < handshakesMax
            else {
                host.replica.metrics.add(.tlsHandshakeExceeded)
                return channel.close(promise: nil)
            }
            guard !dropsHandshakesEarly || host.replica.isServing else {
                host.replica.metrics.add(.cnxnClosedWithoutZkServerRunning)
                return channel.close(promise: nil)
            }
            try pipeline.addHandler(tls(context, channel, handler))
        case .unified(let context):
            try pipeline.addHandler(
                TLSDetector(context.settings.detectionMilliseconds) { [weak handler] in
                    tls(context, channel, handler)
                })
        }
        try pipeline.addHandler(handler)
    }

    /// Creates the TLS handler for a handshake that begins.
    private func tls(
        _ context: TLSContext, _ channel: any Channel, _ client: ClientHandler?
    ) -> NIOSSLServerHandler {
        let settings = context.settings
        let refusal = CertificateRefusal()
        client?.handshakeBegan(refusal)
        // A client may connect from every host, unless the settings say otherwise.
        let isVerified = settings.verifiesHost && settings.verifiesClientHost ?? false
        return context.accepting(
            from: channel.remoteAddress, isVerified ? [] : nil,
            looksUp: settings.looksUpHosts ?? false, refusal)
    }
}
