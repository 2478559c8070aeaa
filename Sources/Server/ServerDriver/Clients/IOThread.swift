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

    private let loop: any EventLoop
    private let sockets: NIOLoopBoundBox<ClientSockets>
    private var batch = ClientBatch<ClientCommand>()
    private let doorbell: Doorbell
    /// The bytes of replies that the thread has not passed to their sockets.
    private let backlog = NIOLockedValueBox(0)
    private static let backlogMax = 2 << 20

    init(_ number: Int, _ loop: any EventLoop, _ inbox: ClientInbox, _ gate: LoopGate) {
        self.loop = loop
        doorbell = inbox.doorbell
        sockets = .makeBoxSendingValue(
            ClientSockets(on: loop, reportingTo: Outbox(inbox), gate), eventLoop: loop)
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

    func send(_ bytes: RawSpan, to id: ConnectionID) { batch.append(bytes, id) }

    func perform(_ command: ClientCommand, on id: ConnectionID) { batch.append(command, id) }

    /// Whether the replica must wait for this thread; the thread rings when that is over.
    var isBehind: Bool { backlog.withLockedValue { $0 > IOThread.backlogMax } }

    /// Passes the collected commands to the thread.
    func flush() {
        guard batch.count > 0 else { return }
        backlog.withLockedValue { $0 += batch.byteCount }
        loop.execute {
            [sockets, backlog, doorbell, batch = exchange(&batch, with: ClientBatch())] in
            let sockets = sockets.value
            batch.deliver(
                bytes: { bytes, id, _ in sockets.send(bytes, to: id) }, message: sockets.perform)
            let before = backlog.withLockedValue { exchange(&$0, with: $0 - batch.byteCount) }
            if before > IOThread.backlogMax { doorbell.ring() }
        }
    }
}
