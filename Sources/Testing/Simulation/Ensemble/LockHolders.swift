import AviaryJute
import AviaryRecords
import ServerCore

/// Clients that each hold an ephemeral znode, and trust it as long as the usual client libraries do.
///
/// No server may show that such a znode is gone while its client trusts it. The network between these
/// clients and the servers has no partitions, because no server can take back bytes that are on their
/// way. Servers still freeze, and crash without closing their connections. Times are in microseconds.
final class LockHolders {
    private final class Holder {
        let host: Int
        let timeout: Int64
        /// The time between two pings.
        let interval: Int64
        var target = 0
        var end: SimulatedNetwork.End?
        var isConnected = false
        var unread: [UInt8] = []
        var session = SessionID.none
        var password: [UInt8]?
        var lastZxid = Zxid.zero
        var (lastHeard, lastSent): (Int64, Int64) = (0, 0)
        /// A zxid at which the znode existed; nil until the client knows of it.
        var heldAt: Zxid?

        init(host: Int, timeout: Int64, interval: Int64) {
            (self.host, self.timeout, self.interval) = (host, timeout, interval)
        }

        func hasPatience(at now: Int64) -> Bool { now - lastHeard < timeout * 2 / 3 }
    }

    /// The number of the first holder's host; all other hosts have lower numbers.
    static let firstHost = 50
    static let faults: [Fault] = [
        .cutOff, .cutOff, .cutOff, .cutOff, .partition, .deafness, .heal, .heal, .slowLink,
        .slowDisk, .pause, .crash, .crashLeader, .reset,
    ]

    private unowned let ensemble: EnsembleSimulation
    private var random: SeededGenerator
    private var holders: [Holder] = []

    init(_ ensemble: EnsembleSimulation, random: SeededGenerator) {
        self.ensemble = ensemble
        self.random = random
        for number in 0..<9 {
            // Two to five ticks: 4 to 10 s with the usual `tickTime`.
            let timeout = self.random.number(2...5) * EnsembleSimulation.tickTime * 1000
            let interval = number % 3 == 0 ? timeout / 3 : timeout / 10
            holders.append(
                Holder(host: LockHolders.firstHost + number, timeout: timeout, interval: interval))
        }
    }

    /// Fails if a server that serves clients lacks a znode that its holder trusts.
    func check(_ replica: Replica, of server: ServerID) {
        for holder in holders where holder.isConnected && holder.hasPatience(at: ensemble.now) {
            guard let heldAt = holder.heldAt, replica.applied >= heldAt,
                !replica.hasEphemerals(of: holder.session)
            else { continue }
            ensemble.fail(
                "S21: server \(server) shows the lock of session \(holder.session) as free, but its "
                    + "client heard from server \(holder.target + 1) at \(holder.lastHeard)")
        }
    }

    /// Lets each holder dial, ping, or leave a silent server; all leave when the faults end.
    func act() {
        let now = ensemble.now
        for holder in holders {
            if ensemble.isCalm || holder.end != nil && !holder.hasPatience(at: now) {
                hangUp(holder)
            } else if holder.end == nil, random.chance(1, in: 5) {
                // Often the client reaches only the server that it has just lost.
                if random.chance(1, in: 2) { holder.target = random.below(ensemble.servers.count) }
                holder.lastHeard = now
                holder.end = ensemble.network.dial(
                    from: holder.host, to: holder.target, port: EnsembleSimulation.clientPort,
                    now: now)
            } else if holder.isConnected, now - holder.lastSent >= holder.interval {
                send(holder) { RequestHeader(xid: .ping, type: .ping).write(to: &$0) }
            }
        }
    }

    func received(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End, host: Int) {
        let holder = holders[host - LockHolders.firstHost]
        guard holder.end == end else { return }
        guard holder.hasPatience(at: ensemble.now) else { return hangUp(holder) }
        holder.lastHeard = ensemble.now
        switch event {
        case .accepted: break
        case .dialFailed, .closed: hangUp(holder)
        case .dialed:
            let request = ConnectRequest(
                lastZxidSeen: holder.lastZxid, timeout: Int32(holder.timeout / 1000),
                session: holder.session, password: holder.password, readOnly: false)
            send(holder) { request.write(to: &$0) }
        case .received(let bytes):
            holder.unread += bytes
            while let frame = holder.unread.takeFrame() { read(frame, holder) }
        }
    }

    private func read(_ frame: [UInt8], _ holder: Holder) {
        var reader = JuteReader(frame.rawSpan)
        if !holder.isConnected, let response = try? ConnectResponse(from: &reader) {
            return began(response, holder)
        }
        guard let header = try? ReplyHeader(from: &reader) else {
            return ensemble.fail("holder \(holder.host) gets a reply without a header")
        }
        guard header.xid != .ping, header.error == .ok || header.error == .nodeExists else {
            return
        }
        ensemble.count("lock taken")
        holder.lastZxid = header.zxid
        holder.heldAt = header.zxid
    }

    private func began(_ response: ConnectResponse, _ holder: Holder) {
        (holder.session, holder.password) = (response.session, response.password)
        guard response.timeout > 0 else {
            if holder.heldAt != nil { ensemble.count("lock lost") }
            holder.heldAt = nil
            return hangUp(holder)
        }
        holder.isConnected = true
        guard holder.heldAt == nil else { return ensemble.count("lock kept") }
        send(holder) { writer in
            RequestHeader(xid: Xid(1), type: .create).write(to: &writer)
            CreateRequest(path: Path("/e\(holder.session)"), data: [], acl: ACL.open, flags: 1)
                .write(to: &writer)
        }
    }

    private func hangUp(_ holder: Holder) {
        if let end = holder.end { ensemble.network.close(end, now: ensemble.now) }
        (holder.end, holder.isConnected, holder.unread) = (nil, false, [])
    }

    private func send(_ holder: Holder, _ body: (inout JuteWriter) -> Void) {
        guard let end = holder.end else { return }
        holder.lastSent = ensemble.now
        ensemble.network.send(end, [UInt8](frame: body), now: ensemble.now)
    }
}
