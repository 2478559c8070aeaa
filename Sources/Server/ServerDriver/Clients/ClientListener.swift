import Certificates
import NIOCore
import NIOPosix
import ServerCore
import SystemCalls

/// The protocols of a client port.
enum ClientPortKind: Sendable {
    case plain
    case secure(TLSContext)
    /// Both plain connections and TLS: the first byte shows which.
    case unified(TLSContext)
}

/// Opens a client port on the replica's event loop, and gives each connection to a thread.
struct ClientListener {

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
        // The client may never send anything; a deadline of the replica closes its connection.
        defer { host.perform() }
        // NIO cannot move a channel to another loop, so an I/O thread gets a copy of the descriptor.
        guard let thread = host.nextThread(),
            let copy = channel.descriptor.flatMap({ try? Descriptor.copy($0) })
        else {
            try ClientSockets.prepare(channel)
            guard let id = admit(channel, OpenFiles(channel), to: host.ownSockets) else {
                return channel.close(promise: nil)
            }
            return try host.ownSockets.add(channel, as: id, kind)
        }
        let files = OpenFiles(limit: OwnProcess.openFilesMax, descriptor: Int(copy))
        if let id = admit(channel, files, to: thread) {
            thread.adopt(copy, as: id, kind)
        } else {
            Descriptor.close(copy)
        }
        channel.close(promise: nil)
    }

    /// Returns the id of a new connection; nil if a limit refuses it.
    private func admit(
        _ channel: any Channel, _ files: OpenFiles, to sockets: any ClientCommandSink
    ) -> ConnectionID? {
        let replica = host.replica
        guard !host.isStopped else { return nil }
        guard files.allows(.fourLetterWord) else {
            let address = channel.remoteAddress?.rawBytes ?? [0, 0, 0, 0]
            replica.refusedForOpenFiles(address: address, limit: files.limit, Clock.now())
            return nil
        }
        let isSecure = if case .secure = kind { true } else { false }
        if isSecure, handshakesMax > 0, replica.metrics.outstandingHandshakes >= handshakesMax {
            replica.metrics.add(.tlsHandshakeExceeded)
            return nil
        }
        if isSecure, dropsHandshakesEarly, !replica.isServing {
            replica.metrics.add(.cnxnClosedWithoutZkServerRunning)
            return nil
        }
        let id = host.clients.add(
            from: channel.remoteAddress, to: sockets,
            reachedFileLimit: files.allows(.session) ? nil : files.limit)
        if let id, isSecure { host.clients.handle(.handshakeBegan, of: id) }
        return id
    }
}
