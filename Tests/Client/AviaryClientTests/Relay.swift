import AviaryClient
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Passes bytes between clients and a server, until a test cuts the connections or holds the bytes.
final class Relay: Sendable {
    private struct State {
        var listener: (any Channel)?
        var open: [any Channel] = []
        var isHeld = false
    }

    private let state = NIOLockedValueBox(State())

    /// Where clients connect.
    var address: String {
        "127.0.0.1:\(state.withLockedValue { $0.listener?.localAddress?.port ?? 0 })"
    }

    /// Creates a relay in front of a server.
    init(to server: ServerAddress) async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let listener = try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { [state] client in
                ClientBootstrap(group: client.eventLoop)
                    .connect(host: server.host, port: server.port)
                    .flatMapThrowing { server in
                        state.withLockedValue { $0.open += [client, server] }
                        for (one, other) in [(client, server), (server, client)] {
                            let passing = Passing(to: other) { state.withLockedValue { $0.isHeld } }
                            try one.pipeline.syncOperations.addHandler(passing)
                        }
                    }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        state.withLockedValue { $0.listener = listener }
    }

    /// Closes all connections.
    func cut() {
        let open = state.withLockedValue { state in
            defer { state.open = [] }
            return state.open
        }
        for channel in open { channel.close(promise: nil) }
    }

    /// Drops all bytes from now on, as a network does that has failed.
    func hold() { state.withLockedValue { $0.isHeld = true } }

    /// Ends the relay.
    func end() {
        cut()
        state.withLockedValue { $0.listener }?.close(promise: nil)
    }

    /// Passes what one side sends to the other one.
    private final class Passing: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let other: any Channel
        private let isHeld: () -> Bool

        init(to other: any Channel, isHeld: @escaping () -> Bool) {
            self.other = other
            self.isHeld = isHeld
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if !isHeld() { other.writeAndFlush(unwrapInboundIn(data), promise: nil) }
        }

        func channelInactive(context: ChannelHandlerContext) { other.close(promise: nil) }
    }
}
