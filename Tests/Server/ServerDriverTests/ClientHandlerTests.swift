import AviaryJute
import AviaryRecords
import NIOCore
import NIOEmbedded
import ServerCore
import Storage
import Testing

@testable import ServerDriver
@testable import Simulation

/// A server with client connections, but without sockets, files and a clock.
private final class Port {
    let loop = EmbeddedEventLoop()
    let host: ReplicaHost
    private let disk: SimulatedReplicaDisk

    init() throws {
        disk = try SimulatedReplicaDisk(SimulatedFileSystem())
        var settings = ReplicaSettings(
            server: ServerID(0), quorum: nil, membership: Membership(version: 0, members: []))
        settings.fourLetterWords = FourLetterWords.Whitelist("*")
        let replica = Replica(settings: settings, disk: disk, seed: 1, now: Clock.now())
        host = ReplicaHost(
            replica: replica, loop: loop,
            serverLog: ServerLog(name: "test", LogOptions(least: .error)))
        host.start()
    }

    /// Makes everything queued durable.
    func sync() throws {
        guard let zxid = try disk.sync(disk.queuedCount) else { return }
        host.tell { $0.logged(through: zxid, $1) }
    }

    func connect() throws -> EmbeddedChannel {
        let channel = EmbeddedChannel(loop: loop)
        let id = try #require(host.clients.add(from: nil, to: host.ownSockets))
        try host.ownSockets.add(channel, as: id, .plain)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        return channel
    }

    /// Bytes as a channel reads them, in a buffer with more room.
    static func incoming(_ text: String) -> ByteBuffer {
        var buffer = ByteBufferAllocator().buffer(capacity: 2048)
        buffer.writeString(text)
        return buffer
    }

    /// A frame with a connect request.
    static var greeting: [UInt8] {
        var writer = JuteWriter()
        let frame = writer.beginFrame()
        ConnectRequest(
            lastZxidSeen: .zero, timeout: 10_000, session: .none,
            password: Array(repeating: 0, count: 16), readOnly: false
        ).write(to: &writer)
        writer.endFrame(frame)
        return writer.copyBytes()
    }
}

struct ClientHandlerTests {
    private func read(_ channel: EmbeddedChannel) throws -> [UInt8] {
        channel.embeddedEventLoop.run()
        var bytes: [UInt8] = []
        while let part = try channel.readOutbound(as: ByteBuffer.self) {
            bytes += Array(part.readableBytesView)
        }
        return bytes
    }

    @Test func `a four letter word is answered, and then the connection is closed`() throws {
        let port = try Port()
        let channel = try port.connect()
        try channel.writeInbound(Port.incoming("ruok"))
        #expect(try read(channel) == Array("imok".utf8))
        port.loop.run()
        #expect(!channel.isActive)
    }

    @Test func `a closed connection leaves nothing in memory`() throws {
        let port = try Port()
        weak var handler: ClientHandler?
        do {
            let channel = try port.connect()
            handler = try channel.pipeline.syncOperations.handler(type: ClientHandler.self)
            try channel.writeInbound(Port.incoming("ruok"))
            #expect(try read(channel) == Array("imok".utf8))
        }
        port.loop.run()
        #expect(handler == nil)
    }

    @Test func `requests that are ready together are answered together, sixteen at most`() throws {
        let port = try Port()
        let channels = try (0..<17).map { _ in try port.connect() }
        var answered: [Int] = []
        for channel in channels {
            try channel.writeInbound(Port.incoming("ruok"))
            answered.append(
                try channels.count {
                    try $0.readOutbound(as: ByteBuffer.self) == ByteBuffer(string: "imok")
                })
        }
        #expect(answered == Array(repeating: 0, count: 15) + [16, 0])
        #expect(try read(channels[16]) == Array("imok".utf8))
    }

    @Test func `a client that ends its requests gets the answers before the connection closes`()
        throws
    {
        let port = try Port()
        let channel = try port.connect()
        try channel.writeInbound(Port.incoming("ruok"))
        #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
        channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(try read(channel) == Array("imok".utf8))
        #expect(!channel.isActive)
    }

    @Test
    func `a connect request can arrive byte by byte, and is answered when its session is durable`()
        throws
    {
        let port = try Port()
        let channel = try port.connect()
        for byte in Port.greeting { try channel.writeInbound(ByteBuffer(bytes: [byte])) }
        #expect(try read(channel).isEmpty)
        try port.sync()
        let frame = try read(channel)
        var reader = JuteReader(Array(frame.dropFirst(4)).rawSpan)
        #expect(try ConnectResponse(from: &reader).session != .none)
        #expect(channel.isActive)
    }

    @Test func `a frame with an impossible length closes the connection`() throws {
        let port = try Port()
        let channel = try port.connect()
        try channel.writeInbound(ByteBuffer(bytes: [0x7f, 0xff, 0xff, 0xff, 0]))
        port.loop.run()
        #expect(!channel.isActive)
    }

    @Test func `a client that disconnects is removed, and others stay`() throws {
        let port = try Port()
        let (one, other) = (try port.connect(), try port.connect())
        _ = try one.finish(acceptAlreadyClosed: true)
        try other.writeInbound(ByteBuffer(string: "stat"))
        let text = String(decoding: try read(other), as: UTF8.self)
        #expect(text.contains("Mode: standalone") && text.contains("Connections: 1\n"))
    }
}
