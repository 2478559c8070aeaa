import NIOCore
import NIOPosix
import SystemCalls

/// Calls an event loop through a socket, from any thread.
///
/// A loop of NIO reads no socket while it has tasks. So work that never ends cannot use tasks: the loop
/// would stop hearing the other servers.
final class Doorbell: Sendable {
    private final class Listener: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let rung: () -> Void

        init(_ rung: @escaping () -> Void) { self.rung = rung }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { rung() }
    }

    private let socket: CInt

    /// Creates a doorbell that calls `rung` on an event loop.
    init(on loop: any EventLoop, _ rung: @escaping @Sendable (Doorbell) -> Void) throws(SystemError)
    {
        let (inner, outer) = try StreamSocket.makePair()
        Descriptor.setBlocking(false, outer)
        socket = outer
        _ = ClientBootstrap(group: loop).channelInitializer { channel in
            loop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(Listener { rung(self) })
            }
        }.withConnectedSocket(inner)
    }

    deinit { Descriptor.close(socket) }

    /// Asks for one call; several rings can share it.
    func ring() { _ = try? StreamSocket.sendSome([1], to: socket) }
}
