import NIOCore
import NIOPosix
import SystemCalls

/// Keeps the last file descriptors of the process for its data and for other servers.
///
/// The system always gives out the lowest free descriptor. So the number of an accepted socket shows
/// how many are in use, and if no caller may keep a high number, these stay free. That also counts
/// connections that are still closing.
struct OpenFiles {
    /// The uses of a connection, in the order in which they are refused.
    enum Use: Int {
        case session
        case fourLetterWord
        case http
    }

    /// The limit of the process (`ulimit -n`).
    let limit: Int
    /// The descriptor of an accepted connection.
    let descriptor: Int

    /// Whether the connection may stay open for this use.
    func allows(_ use: Use) -> Bool {
        let reserve = min(max(limit / 8, 64), 512, limit / 2)
        // Operators and health checks get half of the reserve.
        return descriptor < limit - reserve + use.rawValue * reserve / 4
    }
}

extension OpenFiles {
    /// Looks at an accepted connection; call this on its event loop.
    ///
    /// The limit is read each time, because `prlimit` can raise it while the server runs.
    init(_ channel: any Channel) {
        self.init(limit: OwnProcess.openFilesMax, descriptor: Int(channel.descriptor ?? 0))
    }
}

extension ServerBootstrap {
    /// Lets the port pause when the system cannot accept a connection.
    ///
    /// Without a pause, the event loop would try again and again.
    func pausingWithoutDescriptors() -> ServerBootstrap {
        serverChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(AcceptPause())
            }
        }
    }
}

/// Stops accepting for a moment after the system has run out of descriptors or memory.
///
/// NIO's `AcceptBackoffHandler` holds back only the next read, and the failed one is still pending.
private final class AcceptPause: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let code = (error as? IOError)?.errnoCode,
            SystemError(code).isShortage
        else { return context.fireErrorCaught(error) }
        let channel = context.channel
        _ = channel.setOption(.autoRead, value: false)
        context.eventLoop.scheduleTask(in: .milliseconds(100)) {
            _ = channel.setOption(.autoRead, value: true)
        }
    }
}
