import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import ServerCore
import SystemCalls

/// The events that I/O threads have for the replica.
///
/// `ClientFlow` bounds them for each connection.
struct ClientInbox: Sendable {
    let doorbell: Doorbell
    private let batches = NIOLockedValueBox<[ClientBatch<ClientEvent>]>([])

    init(_ doorbell: Doorbell) { self.doorbell = doorbell }

    func post(_ batch: ClientBatch<ClientEvent>) {
        let isFirst = batches.withLockedValue {
            $0.append(batch)
            return $0.count == 1
        }
        if isFirst { doorbell.ring() }
    }

    func take() -> [ClientBatch<ClientEvent>] {
        batches.withLockedValue { exchange(&$0, with: []) }
    }
}

/// A thread that serves client sockets, as the replica's thread sees it.
///
/// The two threads exchange batches, so that many requests share one wake-up. The class is confined to
/// the replica's event loop.
final class IOThread: ClientCommandSink {
    /// Collects the events on the I/O thread.
    private final class Outbox: ClientEventSink {
        /// With so many events, the replica begins while the thread reads on.
        private static let countMax = 128

        private let inbox: ClientInbox
        private var batch = ClientBatch<ClientEvent>()

        init(_ inbox: ClientInbox) { self.inbox = inbox }

        func received(_ bytes: RawSpan, from id: ConnectionID, arrivedAt: Int64, _ now: Moment) {
            batch.append(bytes, id, time: arrivedAt)
            if batch.count >= Outbox.countMax { readsEnded() }
        }

        func handle(_ event: ClientEvent, of id: ConnectionID) { batch.append(event, id) }

        func readsEnded() {
            if batch.count > 0 { inbox.post(exchange(&batch, with: ClientBatch())) }
        }
    }

    /// The commands that the thread has not performed.
    private struct Backlog {
        var batches = CircularBuffer<ClientBatch<ClientCommand>>()
        /// The weight of these batches, and of those that the thread is working on.
        var weight = 0
    }

    /// The weight of the backlog above which the replica begins no turn.
    private static let backlogMax = 2 << 20
    /// The weight after which the thread looks at its sockets again.
    private static let pieceMax = 512 << 10

    private let loop: any EventLoop
    private let sockets: NIOLoopBoundBox<ClientSockets>
    private var batch = ClientBatch<ClientCommand>()
    private let doorbell: Doorbell
    private let backlog: NIOLockedValueBox<Backlog>

    init(
        _ number: Int, _ loop: any EventLoop, _ inbox: ClientInbox, _ gate: LoopGate
    ) throws(SystemError) {
        let backlog = NIOLockedValueBox(Backlog())
        let sockets = NIOLoopBoundBox<ClientSockets>.makeBoxSendingValue(
            ClientSockets(on: loop, reportingTo: Outbox(inbox), gate), eventLoop: loop)
        self.loop = loop
        self.backlog = backlog
        self.sockets = sockets
        doorbell = try Doorbell(on: loop) { own in
            // As a task, the commands for a new socket come after `adopt`.
            loop.execute {
                let done = IOThread.performPiece(of: backlog, sockets.value)
                let before = backlog.withLockedValue {
                    exchange(&$0.weight, with: $0.weight - done)
                }
                if before > IOThread.backlogMax { inbox.doorbell.ring() }
                if before > done { own.ring() }
            }
        }
        loop.execute { OwnProcess.setThreadName("io-\(number)") }
    }

    /// Returns the number of I/O threads for so many cores.
    ///
    /// The replica and the log keep a core each. On fewer than four, the hand-over costs more than it gives.
    static func count(cores: Int) -> Int { cores < 4 ? 0 : min(cores - 2, 8) }

    /// Takes over an accepted socket.
    func adopt(_ descriptor: CInt, as id: ConnectionID, _ kind: ClientPortKind) {
        loop.execute { [loop, sockets] in
            ClientBootstrap(group: loop).channelInitializer { channel in
                loop.makeCompletedFuture {
                    try ClientSockets.prepare(channel)
                    try sockets.value.add(channel, as: id, kind)
                }
            }.withConnectedSocket(descriptor).whenFailure { _ in
                sockets.value.report(.closed, of: id)
            }
        }
    }

    func send(_ bytes: RawSpan, to id: ConnectionID) {
        batch.append(bytes, id)
        if batch.weight >= IOThread.pieceMax { flush() }
    }

    func perform(_ command: ClientCommand, on id: ConnectionID) {
        batch.append(command, id)
        if batch.weight >= IOThread.pieceMax { flush() }
    }

    /// Whether the replica must wait for this thread; the thread rings when that is over.
    var isBehind: Bool { backlog.withLockedValue { $0.weight > IOThread.backlogMax } }

    /// Passes the collected commands to the thread.
    func flush() {
        guard batch.count > 0 else { return }
        let full = exchange(&batch, with: ClientBatch())
        let wasIdle = backlog.withLockedValue {
            $0.batches.append(full)
            $0.weight += full.weight
            return $0.weight == full.weight
        }
        if wasIdle { doorbell.ring() }
    }

    /// Performs the oldest commands on the I/O thread, and returns their weight.
    private static func performPiece(
        of backlog: NIOLockedValueBox<Backlog>, _ sockets: ClientSockets
    ) -> Int {
        var done = 0
        while done < pieceMax, let batch = backlog.withLockedValue({ $0.batches.popFirst() }) {
            batch.deliver(
                bytes: { bytes, id, _ in sockets.send(bytes, to: id) }, message: sockets.perform)
            done += batch.weight
        }
        return done
    }
}
