import Configuration
import NIOCore
import ServerCore

// The two halves of a client's connection talk only through these messages. `ClientHandler` has the
// socket, and `HostedClients` has the replica. On one thread a message is a call; between threads it is
// part of a batch.

/// What the socket's half reports, apart from received bytes.
enum ClientEvent: Sendable {
    /// The first byte on a port for both protocols was that of TLS.
    case handshakeBegan
    /// The handshake has begun or ended its wait for a thread.
    case handshakeWaits(Bool)
    case handshakeFailed(reason: String)
    case secured(certificate: ClientCertificate?)
    /// So many more bytes of replies have left the process.
    case sent(Int)
    /// The answer to `trace`.
    indirect case traced(RequestTrace)
    /// The client sends no more, and may still read.
    case ended
    /// The last event of a connection.
    case closed
}

/// What the replica's half asks for, apart from bytes to send.
enum ClientCommand: Sendable {
    /// The replica has handled so many more bytes, so the socket may read as many again.
    case taken(Int)
    /// Report `traced` when all output so far has left the process, or never will.
    indirect case trace(RequestTrace)
    /// Close after the output has been sent.
    case close
    /// Close now, and discard the output, also that in the kernel.
    case reset
}

/// Flow control between the two halves.
enum ClientFlow {
    /// A half confirms bytes when it has handled at least so many.
    static let confirmedMin = 16 << 10
    /// The socket's half stops reading at so many unconfirmed bytes.
    static let inputMax = 64 << 10
    /// The replica's half takes no request at so many unconfirmed bytes.
    static let outputMax = 256 << 10
}

/// The receiver of the events of sockets.
protocol ClientEventSink: AnyObject {
    /// `arrivedAt`: when the bytes reached this machine, in monotonic milliseconds.
    func received(_ bytes: RawSpan, from id: ConnectionID, arrivedAt: Int64, _ now: Moment)
    func handle(_ event: ClientEvent, of id: ConnectionID)
    /// Called when the loop has read all sockets that were ready.
    func readsEnded()
}

/// The receiver of the commands for sockets.
protocol ClientCommandSink: AnyObject {
    func send(_ bytes: RawSpan, to id: ConnectionID)
    func perform(_ command: ClientCommand, on id: ConnectionID)
}

/// Messages for another thread, in order, with their bytes in one buffer.
struct ClientBatch<Message: Sendable>: Sendable {
    private enum Content {
        case bytes(Range<Int>, time: Int64)
        case message(Message)
    }

    private var entries: [(id: ConnectionID, content: Content)] = []
    private var buffer = ByteBuffer()

    init() {
        entries.reserveCapacity(24)
        buffer.reserveCapacity(1024)
    }

    var count: Int { entries.count }
    /// The work for the batch, in bytes: a system call costs as much as some thousands.
    var weight: Int { buffer.readableBytes + count * 4096 }

    mutating func append(_ bytes: RawSpan, _ id: ConnectionID, time: Int64 = 0) {
        let start = buffer.writerIndex
        buffer.writeBytes(bytes)
        entries.append((id, .bytes(start..<buffer.writerIndex, time: time)))
    }

    mutating func append(_ message: Message, _ id: ConnectionID) {
        entries.append((id, .message(message)))
    }

    func deliver(
        bytes: (RawSpan, ConnectionID, _ time: Int64) -> Void,
        message: (Message, ConnectionID) -> Void
    ) {
        let all = buffer.readableBytesSpan
        for (id, content) in entries {
            switch content {
            case .bytes(let range, let time): bytes(all.extracting(range), id, time)
            case .message(let value): message(value, id)
            }
        }
    }
}
