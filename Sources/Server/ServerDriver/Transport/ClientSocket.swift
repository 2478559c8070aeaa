import NIOCore
import SystemCalls

/// Sends replies over a plain connection without a buffer, as long as the system accepts them at
/// once.
///
/// Through the channel, the way of a short reply costs more than all that the replica does for it.
/// The channel sends what the system does not accept, and everything that follows until it has sent
/// all of it. So the order of the bytes stays the same.
///
/// The class is confined to the event loop.
final class ClientSocket {
    /// The system may give this descriptor to another connection as soon as the channel is closed.
    private let descriptor: CInt
    private let channel: any Channel
    /// The writes that the channel has not completed.
    private var queued = 0

    /// Creates the socket of a channel; returns nil if the channel has none.
    init?(of channel: any Channel) {
        let descriptor = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: NIOBSDSocket.Handle.self
        ) { $0 }
        guard let descriptor else { return nil }
        self.descriptor = descriptor
        self.channel = channel
    }

    /// Sends the beginning of `bytes`, and returns the number of bytes that need the channel.
    ///
    /// If the connection is broken, these are all: the channel then finds the reason.
    func send(_ bytes: RawSpan) -> Int {
        // A channel is inactive before anything else can run after its socket was closed.
        guard queued == 0, channel.isActive else { return bytes.byteCount }
        return bytes.byteCount - StreamSocket.offer(bytes, to: descriptor)
    }

    /// Records that the channel has got bytes to send, until `written` completes.
    func waits(for written: EventLoopFuture<Void>) {
        queued += 1
        let this = NIOLoopBound(self, eventLoop: channel.eventLoop)
        written.whenComplete { _ in this.value.queued -= 1 }
    }
}
