import AviaryClient
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Checks whether a server accepts only TLS, after no server has answered.
///
/// The probe sends a TLS client hello. Every TLS server answers with a handshake or an alert; a
/// plain ZooKeeper server closes the connection.
enum TLSProbe {
    /// How many servers of a connect string are probed.
    ///
    /// All servers usually have the same settings.
    private static let serversMax = 3
    private static let timeout = TimeAmount.milliseconds(500)

    /// The smallest client hello of TLS 1.2: one record with one cipher suite and no extensions.
    private static let greeting: [UInt8] =
        [0x16, 3, 1, 0, 45] + [1, 0, 0, 41] + [3, 3] + [UInt8](repeating: 7, count: 32)
        + [0] + [0, 2, 0xc0, 0x2f] + [1, 0]

    /// Returns the first server of a connect string that speaks TLS.
    static let firstServer: ShellState.TLSFinder = { servers in
        guard let list = try? ConnectString(servers).servers else { return nil }
        for server in list.prefix(serversMax) where await speaksTLS(server) {
            return server.description
        }
        return nil
    }

    private static func speaksTLS(_ server: ServerAddress) async -> Bool {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answer = loop.makePromise(of: Bool.self)
        let alarm = loop.scheduleTask(in: timeout) { answer.succeed(false) }
        let channel = ClientBootstrap(group: loop)
            .connectTimeout(timeout)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(FirstByte(answer: answer))
                }
            }
            .connect(host: server.host, port: server.port)
        channel.whenSuccess { channel in
            channel.writeAndFlush(channel.allocator.buffer(bytes: greeting), promise: nil)
        }
        channel.whenFailure { _ in answer.succeed(false) }
        let isTLS = (try? await answer.futureResult.get()) ?? false
        alarm.cancel()
        channel.whenSuccess { $0.close(promise: nil) }
        return isTLS
    }

    /// Checks the type of the first record that the server sends.
    private final class FirstByte: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let answer: EventLoopPromise<Bool>

        init(answer: EventLoopPromise<Bool>) { self.answer = answer }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let bytes = unwrapInboundIn(data)
            let start = bytes.getBytes(at: bytes.readerIndex, length: min(2, bytes.readableBytes))
            answer.succeed(start == [0x15, 3] || start == [0x16, 3])
        }

        func channelInactive(context: ChannelHandlerContext) { answer.succeed(false) }
    }
}
