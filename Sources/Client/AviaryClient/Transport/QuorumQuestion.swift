import NIOCore

/// Reads the answer of a server to the question whether it is read-only.
final class QuorumQuestion: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    /// The four-letter word that servers answer with `rw` or `ro`.
    static let word = "isro"

    private var answer = ""
    private let hasQuorum: () -> Void

    /// Creates the handler of one connection; it calls `hasQuorum` if the server accepts writes.
    init(hasQuorum: @escaping () -> Void) { self.hasQuorum = hasQuorum }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        answer += String(buffer: unwrapInboundIn(data)).prefix(2)
        guard answer.utf8.count >= 2 else { return }
        if answer.hasPrefix("rw") { hasQuorum() }
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
