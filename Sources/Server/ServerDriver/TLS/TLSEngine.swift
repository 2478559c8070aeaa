import NIOCore
import NIOSSL
import NIOTLS

/// TLS without a socket: a channel in memory, around the handler of NIOSSL.
///
/// NIO's `EmbeddedChannel` cannot change threads. The class is unchecked `Sendable`, because only its
/// event loop uses its variables.
final class TLSEngine: Channel, ChannelCore, @unchecked Sendable {
    /// The state of the connection.
    enum State: Sendable {
        case shakingHands
        case open
        /// The client has sent its closing message, and can still read.
        case ended
        case failed(any Error)
    }

    /// Passes the events of TLS to the engine.
    private final class Events: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let engine: TLSEngine

        init(_ engine: TLSEngine) { self.engine = engine }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if case .handshakeCompleted = event as? TLSUserEvent { engine.state = .open }
            if case .inputClosed = event as? ChannelEvent { engine.state = .ended }
        }
    }

    /// Says yes to the two questions of NIOSSL: reads are automatic, and half a connection can close.
    private struct Options: NIOSynchronousChannelOptions {
        func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) throws {
            throw ChannelError.operationUnsupported
        }

        func getOption<Option: ChannelOption>(_ option: Option) throws -> Option.Value {
            guard let value = true as? Option.Value else { throw ChannelError.operationUnsupported }
            return value
        }
    }

    let eventLoop: any EventLoop
    private(set) lazy var pipeline = ChannelPipeline(channel: self)
    private(set) var isActive = true
    private(set) var state = State.shakingHands { didSet { changed?() } }
    /// Called from inside the TLS library when the state changes or bytes are ready to send.
    var changed: (() -> Void)?
    /// The decrypted bytes of the client.
    var plaintext: ByteBuffer?
    /// The bytes to send to the client.
    var ciphertext: ByteBuffer?

    init(on loop: any EventLoop) { eventLoop = loop }

    func start(_ handler: NIOSSLServerHandler) {
        do {
            try pipeline.syncOperations.addHandlers(handler, Events(self))
        } catch {
            state = .failed(error)
        }
    }

    /// Handles bytes from the socket.
    func receive(_ bytes: ByteBuffer) {
        guard isActive else { return }
        pipeline.syncOperations.fireChannelRead(NIOAny(bytes))
        pipeline.syncOperations.fireChannelReadComplete()
    }

    /// Frees the TLS library's memory.
    func end() {
        changed = nil
        isActive = false
        pipeline.syncOperations.fireChannelInactive()
        removeHandlers(pipeline: pipeline)
    }

    // MARK: The ends of the pipeline

    func channelRead0(_ data: NIOAny) { plaintext.setOrWriteImmutableBuffer(unwrapData(data)) }

    func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) {
        ciphertext.setOrWriteImmutableBuffer(unwrapData(data))
        promise?.succeed()
    }

    func flush0() { changed?() }

    func errorCaught0(error: any Error) {
        if case .failed = state { return }
        state = .failed(error)
    }

    func close0(error: any Error, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        isActive = false
        promise?.succeed()
    }

    // MARK: What only a socket can do

    var allocator: ByteBufferAllocator { ByteBufferAllocator() }
    var localAddress: SocketAddress? { nil }
    var remoteAddress: SocketAddress? { nil }
    var parent: (any Channel)? { nil }
    var isWritable: Bool { true }
    var syncOptions: (any NIOSynchronousChannelOptions)? { Options() }
    var closeFuture: EventLoopFuture<Void> { eventLoop.makeFailedFuture(unsupported) }
    var _channelCore: any ChannelCore { self }
    private var unsupported: ChannelError { .operationUnsupported }

    func setOption<Option: ChannelOption>(
        _ option: Option, value: Option.Value
    ) -> EventLoopFuture<Void> { eventLoop.makeFailedFuture(unsupported) }
    func getOption<Option: ChannelOption>(_ option: Option) -> EventLoopFuture<Option.Value> {
        eventLoop.makeCompletedFuture { try Options().getOption(option) }
    }
    func read0() {}
    func localAddress0() throws -> SocketAddress { throw unsupported }
    func remoteAddress0() throws -> SocketAddress { throw unsupported }
    func register0(promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func bind0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func connect0(to: SocketAddress, promise: EventLoopPromise<Void>?) {
        promise?.fail(unsupported)
    }
    func triggerUserOutboundEvent0(_ event: Any, promise: EventLoopPromise<Void>?) {
        promise?.fail(unsupported)
    }
}
