import AviaryRecords
import NIOCore
import Quorum

/// Which side opened the link, and the address of the peer.
enum LinkOrigin {
    case dialed(Endpoint)
    /// The peer dialed, from this address.
    case accepted(String)
}

/// One connection to a peer.
final class LinkHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let host: ReplicaHost
    private let link: LinkID
    private let port: PeerPort
    private let happened: (Event) -> Void
    /// Whether the other side has accepted the TLS handshake too.
    ///
    /// If it refuses the certificate of the server that dials, that server learns of it only after
    /// its own part of the handshake is complete.
    private var isAgreed = false

    /// The events for the transport.
    enum Event {
        case closed
        /// The first bytes from the peer have arrived.
        case heard(ByteBuffer)
        /// The link has failed before any bytes arrived.
        case failed(any Error)
    }

    init(
        host: ReplicaHost, link: LinkID, port: PeerPort, happened: @escaping (Event) -> Void
    ) {
        self.host = host
        self.link = link
        self.port = port
        self.happened = happened
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        let now = Clock.now()
        if !isAgreed {
            isAgreed = true
            happened(.heard(bytes))
        }
        if port == .election {
            host.replica.electionReceived(link, bytes.readableBytesSpan, now)
        } else {
            host.replica.quorumReceived(link, bytes.readableBytesSpan, now)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) { host.performAfterReads() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { host.replica.noteBacklog(0, of: link) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        host.replica.noteBacklog(0, of: link)
        happened(.closed)
        host.tell {
            port == .election ? $0.electionClosed(link, $1) : $0.quorumClosed(link, $1)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if !isAgreed { happened(.failed(error)) }
        context.close(promise: nil)
    }
}
