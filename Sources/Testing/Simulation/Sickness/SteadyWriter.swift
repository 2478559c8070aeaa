import AviaryJute
import AviaryRecords

/// A client that sets its own ephemeral znode ten times a second, without waiting for the answers.
///
/// It measures what an application would notice. Times are in microseconds.
final class SteadyWriter {
    /// The number of the first writer's host.
    ///
    /// Runs with such writers have no lock holders.
    static let firstHost = LockHolders.firstHost
    static let interval: Int64 = 100_000

    /// The server at which the writer begins each episode.
    let home: Int
    var host: Int { SteadyWriter.firstHost + home }
    /// The bytes of the next write.
    var size = 10
    private(set) var disconnectCount = 0
    private var longest: Int64 = 0

    private unowned let ensemble: EnsembleSimulation
    private var target: Int
    private var end: SimulatedNetwork.End?
    private var isConnected = false
    private var unread: [UInt8] = []
    private var session = SessionID.none
    private var password: [UInt8]?
    private var lastXid: Int32 = 0
    private var lastZxid = Zxid.zero
    /// The version after the last write on this connection.
    private var version: Int32?
    private var answeredAt: Int64 = 0
    /// The open requests that do not set the znode.
    private var others: Set<Xid> = []

    init(_ ensemble: EnsembleSimulation, home: Int) {
        (self.ensemble, self.home, target) = (ensemble, home, home)
    }

    /// The longest time without an answer since `forget`.
    var longestWait: Int64 { max(longest, ensemble.now - answeredAt) }

    var isAtHome: Bool { target == home && version != nil }

    func forget() { (disconnectCount, longest, answeredAt) = (0, 0, ensemble.now) }

    func goHome() {
        if target != home { hangUp(next: home) }
    }

    func act() {
        if end == nil {
            end = ensemble.network.dial(
                from: host, to: target, port: EnsembleSimulation.clientPort, now: ensemble.now)
        }
        guard isConnected else { return }
        let data = [UInt8](repeating: 0, count: exchange(&size, with: 10))
        send(.setData) { SetDataRequest(path: path, data: data, version: -1).write(to: &$0) }
    }

    /// Closes the connection, and chooses the server for the next one.
    func hangUp(next: Int) {
        if let end { ensemble.network.close(end, now: ensemble.now) }
        (end, isConnected, unread, version, target) = (nil, false, [], nil, next)
    }

    func received(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End) {
        guard self.end == end else { return }
        switch event {
        case .accepted: break
        case .dialFailed, .closed:
            if isConnected { disconnectCount += 1 }
            hangUp(next: (target + 1) % ensemble.membership.voters.count)
        case .dialed:
            let request = ConnectRequest(
                lastZxidSeen: lastZxid, timeout: 30_000, session: session, password: password,
                readOnly: false)
            ensemble.network.send(
                end, [UInt8](frame: { request.write(to: &$0) }), now: ensemble.now)
        case .received(let bytes):
            unread += bytes
            while let frame = unread.takeFrame() { read(frame) }
        }
    }

    func askForHandOver(to server: ServerID) {
        let request = ReconfigRequest(
            joining: nil, leaving: nil, members: ByteString("leader=\(server)"), version: -1)
        send(.reconfig) { request.write(to: &$0) }
    }

    /// Creates another ephemeral znode, which never changes.
    func createZnode(data: [UInt8]) {
        let request = CreateRequest(
            path: Path("\(path)-\(lastXid)"), data: data, acl: ACL.open, flags: 1)
        send(.create) { request.write(to: &$0) }
    }

    /// Ends the session, so that its znode is gone before the inspection.
    func finish() { send(.closeSession) { _ in } }

    private var path: Path { Path("/e\(session)") }

    private func read(_ frame: [UInt8]) {
        var reader = JuteReader(frame.rawSpan)
        if !isConnected, let response = try? ConnectResponse(from: &reader) {
            guard response.timeout > 0 else { return fail("has lost its session") }
            (session, password, isConnected) = (response.session, response.password, true)
            (lastXid, others) = (0, [])
            return send(.create) {
                CreateRequest(path: path, data: [], acl: ACL.open, flags: 1).write(to: &$0)
            }
        }
        guard let header = try? ReplyHeader(from: &reader) else { return fail("gets no header") }
        (longest, answeredAt, lastZxid) = (longestWait, ensemble.now, header.zxid)
        guard others.remove(header.xid) == nil, !ensemble.isCalm else { return }
        guard let stat = try? Stat(from: &reader) else { return fail("gets \(header.error)") }
        if let version, stat.version != version + 1 {
            fail("has written version \(stat.version) after \(version)")
        }
        version = stat.version
    }

    func fail(_ text: String) { ensemble.fail("S22: the writer of server \(home + 1) \(text)") }

    private func send(_ type: OpCode, _ body: (inout JuteWriter) -> Void) {
        guard let end else { return }
        lastXid += 1
        if type != .setData { others.insert(Xid(lastXid)) }
        let frame = [UInt8](frame: { writer in
            RequestHeader(xid: Xid(lastXid), type: type).write(to: &writer)
            body(&writer)
        })
        ensemble.network.send(end, frame, now: ensemble.now)
    }
}
