import NIOCore
import SystemCalls

/// Sends bytes to a client without a buffer, as long as the system accepts them at once.
///
/// Through the channel, the way of a short reply costs more than all that the replica does for it.
/// The channel sends what the system does not accept, and everything that follows until it has sent
/// all of it. So the order of the bytes stays the same.
///
/// The class is confined to the event loop.
final class ClientSocket {
    /// The time without any progress in writing after which a closing connection is dropped.
    ///
    /// A socket accepts more data only when a third of its buffer is free again, and the buffer can
    /// have megabytes.
    private static let closingLimit = TimeAmount.seconds(20)

    let channel: any Channel
    /// The system may give this descriptor to another connection as soon as the channel is closed.
    private let descriptor: CInt?
    /// The last write that the channel has not completed.
    private(set) var unsent: EventLoopFuture<Void>?

    /// Whether `send` is running.
    ///
    /// If a write fails, the channel reads the socket inside that call.
    private(set) var isSending = false

    init(of channel: any Channel) {
        self.descriptor = channel.descriptor
        self.channel = channel
    }

    /// Sends the bytes, now or until `unsent` completes.
    ///
    /// If the connection is broken, the channel gets all of them and finds the reason.
    func send(_ bytes: RawSpan) {
        var rest = bytes.byteCount
        // A channel is inactive before anything else can run after its socket was closed.
        if unsent == nil, let descriptor, channel.isActive {
            rest -= StreamSocket.offer(bytes, to: descriptor)
        }
        guard rest > 0 else { return }
        var buffer = channel.allocator.buffer(capacity: rest)
        buffer.writeBytes(bytes.extracting(last: rest))
        isSending = true
        let written = channel.writeAndFlush(buffer)
        isSending = false
        unsent = written
        written.assumeIsolated().whenComplete { [self] _ in
            if unsent === written { unsent = nil }
        }
    }

    /// Closes the connection after its output, or if no output leaves for some time.
    ///
    /// A client that reads slowly is allowed to finish; a client that reads nothing is not.
    func closeAfterOutput() {
        guard let unsent else { return channel.close(promise: nil) }
        let before = bufferedCount
        let limit = channel.eventLoop.assumeIsolated().scheduleTask(in: ClientSocket.closingLimit) {
            [self] in
            if bufferedCount < before { closeAfterOutput() } else { channel.close(promise: nil) }
        }
        unsent.whenComplete { [channel] _ in
            limit.cancel()
            channel.close(promise: nil)
        }
    }

    /// Closes the connection, and discards the output of the channel and of the kernel.
    func reset() {
        if let descriptor, channel.isActive { StreamSocket.resetAtClose(descriptor) }
        channel.close(promise: nil)
    }

    private var bufferedCount: Int {
        (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }
}
