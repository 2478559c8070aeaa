import NIOCore

/// The ports of a server for its peers.
enum PeerPort {
    case election
    case quorum
    /// The port where a follower serves observers in the leader's place.
    ///
    /// It uses the same protocol as `quorum`.
    case observers

    /// Limits how long a link of the election may stay without an acknowledgement.
    ///
    /// If a running server loses its address, nothing rejects the packets sent to it. The system
    /// would repeat the votes for a quarter of an hour, and the peers would never dial the new
    /// address. Links to the leader have their own pings.
    func limit(_ channel: any Channel, _ milliseconds: Int) -> EventLoopFuture<Void> {
        #if os(Linux)
            if self == .election {
                // This is TCP_USER_TIMEOUT, which some headers lack. If the kernel does not support
                // it, the link is used without it.
                let option = ChannelOptions.Types.SocketOption(
                    level: .tcp, name: NIOBSDSocket.Option(rawValue: 18))
                return channel.setOption(option, value: milliseconds).flatMapError { _ in
                    channel.eventLoop.makeSucceededVoidFuture()
                }
            }
        #endif
        return channel.eventLoop.makeSucceededVoidFuture()
    }
}
