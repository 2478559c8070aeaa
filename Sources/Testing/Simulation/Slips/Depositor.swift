import AviaryJute
import AviaryRecords

/// A client that creates znodes, each once, and remembers those that a server has acknowledged.
///
/// Each connection has a new session, so it works with every history. Times are in microseconds.
final class Depositor {
    static let host = LockHolders.firstHost

    /// Whether the client writes.
    var isActive = false { didSet { hangUp() } }
    /// The only server that the client dials; nil for any.
    var only: Int?
    private(set) var acknowledged: Set<Path> = []

    private unowned let ensemble: EnsembleSimulation
    private var random: SeededGenerator
    private var end: SimulatedNetwork.End?
    private var isConnected = false
    private var unread: [UInt8] = []
    /// The znodes without an answer, in their order.
    private var awaited: [Path] = []
    /// A child of the root that this connection has created.
    private var parent: Path?
    private var count: Int32 = 0
    private var heardAt: Int64 = 0

    init(_ ensemble: EnsembleSimulation, random: SeededGenerator) {
        (self.ensemble, self.random) = (ensemble, random)
    }

    func act() {
        guard isActive else { return }
        if ensemble.now - heardAt > 600_000 { hangUp() }
        guard let end else {
            let running = ensemble.servers.indices.filter { ensemble.servers[$0].replica != nil }
            guard let target = only ?? random.pick(running) else { return }
            heardAt = ensemble.now
            self.end = ensemble.network.dial(
                from: Depositor.host, to: target, port: EnsembleSimulation.clientPort,
                now: ensemble.now)
            return
        }
        for _ in 0..<(isConnected ? random.number(1...3) : 0) {
            count += 1
            let path = Path("\(parent?.description ?? "")/n\(count)")
            awaited.append(path)
            let frame = [UInt8](frame: { writer in
                RequestHeader(xid: Xid(count), type: .create).write(to: &writer)
                CreateRequest(path: path, data: [], acl: ACL.open, flags: 0).write(to: &writer)
            })
            ensemble.network.send(end, frame, now: ensemble.now)
        }
    }

    /// Closes the connection; answers that are on their way do not count.
    func hangUp() {
        if let end { ensemble.network.close(end, now: ensemble.now) }
        (end, isConnected, unread, awaited, parent) = (nil, false, [], [], nil)
    }

    func received(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End) {
        guard self.end == end else { return }
        switch event {
        case .accepted: break
        case .dialFailed, .closed: hangUp()
        case .dialed:
            let request = ConnectRequest(
                lastZxidSeen: .zero, timeout: 4000, session: .none, password: nil, readOnly: false)
            ensemble.network.send(
                end, [UInt8](frame: { request.write(to: &$0) }), now: ensemble.now)
        case .received(let bytes):
            heardAt = ensemble.now
            unread += bytes
            while let frame = unread.takeFrame() { read(frame) }
        }
    }

    private func read(_ frame: [UInt8]) {
        guard exchange(&isConnected, with: true), !awaited.isEmpty else { return }
        var reader = JuteReader(frame.rawSpan)
        let path = awaited.removeFirst()
        guard (try? ReplyHeader(from: &reader))?.error == .ok else { return }
        acknowledged.insert(path)
        parent = parent ?? path
    }
}
