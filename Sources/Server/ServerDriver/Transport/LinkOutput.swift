import AviaryJute
import NIOCore
import Quorum
import SystemCalls

/// The output of a connection to another server: the small packets of one turn leave in one write.
final class LinkOutput {
    private static let collectedMax = 32 << 10

    let link: LinkID
    let channel: any Channel
    /// The socket, if no handler of the channel changes or delays the bytes.
    private var descriptor: CInt?
    /// The id of the secret with which the link has begun; nil during its login.
    var secret: Int64?
    /// False on the election port: a login follows the greeting, and knows it as the first write.
    private let collects: Bool
    private var collected = JuteWriter()
    /// Whether the channel may have bytes that the socket has not taken.
    private var isQueued = false
    private(set) var needsFlush = false

    init(_ link: LinkID, _ channel: any Channel, _ port: PeerPort) {
        self.link = link
        self.channel = channel
        collects = port != .election
    }

    /// Writes to the socket directly from now on.
    func bypassHandlers() { descriptor = channel.descriptor }

    func write(_ bytes: [UInt8]) {
        guard collects else { return write(ByteBuffer(bytes: bytes)) }
        if collected.count > Self.collectedMax { queue(from: 0) }
        collected.writeBytes(bytes)
        needsFlush = true
    }

    /// Writes a buffer that several links share.
    func write(_ buffer: ByteBuffer) {
        queue(from: 0)
        channel.write(buffer, promise: nil)
        isQueued = true
        needsFlush = true
    }

    /// Sends what was written; returns the bytes that wait if the peer is behind.
    @discardableResult
    func flush() -> Int? {
        needsFlush = false
        var sent = 0
        // A channel is inactive before anything else can run after its socket was closed.
        if let descriptor, !isQueued, !collected.isEmpty, channel.isActive {
            sent = StreamSocket.offer(collected.bytes, to: descriptor)
        }
        queue(from: sent)
        guard isQueued else { return nil }
        channel.flush()
        guard channel.isActive, descriptor != nil || !channel.isWritable else { return nil }
        let size = try? channel.syncOptions?.getOption(.bufferedWritableBytes)
        isQueued = size != 0
        return channel.isWritable ? nil : size ?? 0
    }

    private func queue(from start: Int) {
        defer { collected.removeAll(keepingAtMost: 4 * Self.collectedMax) }
        guard start < collected.count else { return }
        var buffer = channel.allocator.buffer(capacity: collected.count - start)
        buffer.writeBytes(collected.bytes.extracting(droppingFirst: start))
        channel.write(buffer, promise: nil)
        isQueued = true
    }
}
