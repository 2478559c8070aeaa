import NIOCore
import ServerCore

/// The client sockets of one event loop: that of the replica, or that of an I/O thread.
///
/// The class is confined to that loop.
final class ClientSockets: ClientCommandSink {
    private let loop: any EventLoop
    private let sink: any ClientEventSink
    /// The way back from the handshake threads.
    let gate: LoopGate
    private var handlers: [ConnectionID: ClientHandler] = [:]
    private var turns = ReadTurns()
    private var isReading = false
    /// The buffer that passes replies to the TLS library.
    var scratch = ByteBuffer()

    init(on loop: any EventLoop, reportingTo sink: any ClientEventSink, _ gate: LoopGate) {
        self.loop = loop
        self.sink = sink
        self.gate = gate
    }

    var count: Int { handlers.count }

    /// Serves a channel that is not active yet.
    func add(_ channel: any Channel, as id: ConnectionID, _ kind: ClientPortKind) throws {
        let handler = ClientHandler(id, kind, channel, in: self)
        handlers[id] = handler
        try channel.pipeline.syncOperations.addHandler(handler)
    }

    /// Sets the options that `ClientHandler` relies on.
    static func prepare(_ channel: any Channel) throws {
        let options = channel.syncOptions
        try options?.setOption(.autoRead, value: false)
        try options?.setOption(.allowRemoteHalfClosure, value: true)
        try options?.setOption(.maxMessagesPerRead, value: 4)
        // The largest read is a full pipeline of small requests.
        try options?.setOption(
            .recvAllocator,
            value: AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 2048, maximum: 64 << 10))
    }

    // MARK: From the sockets

    func received(_ bytes: RawSpan, from id: ConnectionID, _ channel: any Channel) {
        beginReads()
        let now = Clock.now()
        let waited = turns.read(at: now.monotonicMilliseconds) ? channel.silentMilliseconds ?? 0 : 0
        sink.received(bytes, from: id, arrivedAt: now.monotonicMilliseconds - waited, now)
    }

    func report(_ event: ClientEvent, of id: ConnectionID) {
        if case .closed = event { handlers[id] = nil }
        beginReads()
        sink.handle(event, of: id)
    }

    /// Makes sure that the sink hears of the end of the present reads.
    func beginReads() {
        guard !isReading else { return }
        isReading = true
        loop.assumeIsolated().execute { [self] in
            turns.end()
            // Events that the sink causes here must not add another task: the loop would never read again.
            sink.readsEnded()
            isReading = false
        }
    }

    // MARK: To the sockets

    func send(_ bytes: RawSpan, to id: ConnectionID) { handlers[id]?.send(bytes) }

    func perform(_ command: ClientCommand, on id: ConnectionID) { handlers[id]?.perform(command) }
}
