import AviaryJute
import AviaryMutants
import AviaryRecords
import DequeModule
import Tree

// A fair share for each client. A heavy client waits, with its requests still in the driver or the
// socket. It is never refused, and its session stays alive.

/// The part of a connection's state that decides its share.
struct ConnectionShare {
    /// The milliseconds for which `top` shows a delay.
    static let memory: Int64 = 3000

    /// The beginning of the wait for a turn, in monotonic milliseconds; nil if there is none.
    var delayedSince: Int64?
    /// Whether `DelayedConnections` has the connection.
    var isListed = false
    /// Whether the connection passes the others until its next request.
    var isUrgent = false
    /// The longest wait of the last seconds, and when it stops counting.
    var longest: (milliseconds: Int64, until: Int64) = (0, 0)
    /// The weight of the connection's writes under way.
    var weight = 0
    /// The time until which the connection counts as a heavy writer.
    var isHeavyUntil: Int64 = .min
    /// The expected bytes of the large replies that wait behind a write.
    var promisedBytes = 0
    /// The crowds of the present `NotificationRun` that the connection belongs to.
    var crowds: NotificationRun.Crowds = 0
    /// The length of that run when the connection last got notifications from it.
    var caughtUpCount = 0
    /// Whether the server stopped taking requests before the end of the last bytes.
    var hasLeftRequests = false

    /// Returns the longest wait of the last seconds, with the present one.
    func delay(now: Int64) -> Int64 {
        max(now < longest.until ? longest.milliseconds : 0, now - (delayedSince ?? now))
    }
}

/// The connections that wait for a turn.
struct DelayedConnections {
    /// The milliseconds between two renewals of their sessions.
    static let interval: Int64 = 100

    /// Each connection once, with those whose wait has ended since the last renewal.
    var all: [Connection] = []
    var renewedAt: Int64 = 0

    var nextDeadline: Int64? { all.isEmpty ? nil : renewedAt + DelayedConnections.interval }
}

extension Replica {
    // MARK: Turns

    /// Whether the driver must call `beginTurn` again, after it has looked at its sockets.
    package var wantsTurn: Bool { turns.isWanted || output.hasPostponed }

    /// Begins a turn.
    ///
    /// The driver then calls `resumeNext` and performs the effects, until the turn is over.
    package func beginTurn() {
        turns.begin()
        output.beginTurn()
    }

    /// Resumes the next delayed connection; returns false if the turn is over.
    package func resumeNext(_ now: Moment) -> Bool {
        guard let id = turns.callNext() else { return false }
        guard let connection = clients[id], let since = connection.share.delayedSince else {
            return true
        }
        let time = now.monotonicMilliseconds
        if time - since >= connection.share.delay(now: time) {
            connection.share.longest = (time - since, time + ConnectionShare.memory)
        }
        connection.share.delayedSince = nil
        resume(connection)
        return true
    }

    /// Whether a connection is open and has its session.
    package func isEstablished(_ id: ConnectionID) -> Bool { clients[id]?.state == .established }

    /// Whether the server would take a request of this connection now.
    package func takesRequests(of id: ConnectionID) -> Bool { clients[id]?.takesRequests ?? false }

    /// Whether `clientReceived` may have left whole requests, also if the server would take them now.
    package func hasLeftRequests(of id: ConnectionID) -> Bool {
        clients[id]?.share.hasLeftRequests ?? false
    }

    // MARK: Requests

    /// Whether the server takes this request now; if not, the connection begins to wait.
    @inline(__always)
    func admits(_ frame: RawSpan, of connection: Connection, allowance: Int) -> Bool {
        guard load.work < allowance else {
            delay(connection, for: .work)
            return false
        }
        var reader = JuteReader(frame)
        _ = try? reader.readInt32()
        let type = OpCode(rawValue: (try? reader.readInt32()) ?? 0)
        let isWrite = WriteRequest.isWrite(type)
        if isWrite, !admitsWrite(of: frame.byteCount, connection) { return false }
        connection.share.isUrgent = false
        load.work += (isWrite ? Work.write : Work.read) + Work.receiving(frame.byteCount, as: type)
        return true
    }

    @inline(never)
    private func admitsWrite(of size: Int, _ connection: Connection) -> Bool {
        let own = connection.share.weight
        if own + WriteWindow.baseWeight + size <= WriteWindow.lightWeightMax { return true }
        noteHeavyWriter(connection)
        if own == 0 && connection.share.isUrgent || turns.hasRoom(for: connection.id) {
            return true
        }
        delay(connection, for: .room)
        return false
    }

    @inline(never)
    private func delay(_ connection: Connection, for need: Turns.Need) {
        pause(connection)
        connection.share.delayedSince = now.monotonicMilliseconds
        connection.share.isUrgent = false
        if delayed.all.isEmpty { delayed.renewedAt = now.monotonicMilliseconds }
        if !exchange(&connection.share.isListed, with: true) { delayed.all.append(connection) }
        // The first identity is the address.
        let credentials = connection.credentials
        let user = credentials.first { $0.scheme != "ip" }
        turns.wait(connection.id, of: user ?? credentials[0], for: need)
        if user != nil, credentials.contains(where: { $0.scheme == "super" }),
            connection.outstanding.isEmpty, load.work == 0
        {
            hurry(connection)
        }
    }

    func noteHeavyWriter(_ connection: Connection) {
        connection.share.isHeavyUntil = now.monotonicMilliseconds + WriteWindow.period
    }

    private func hurry(_ connection: Connection) {
        connection.share.isUrgent = true
        turns.hurry(connection.id)
    }

    /// Counts a read that waits behind a write.
    ///
    /// The server must answer all such reads at once, before a later write changes the tree. So it
    /// takes no more of them than it would answer in one piece.
    func promise(_ type: OpCode, _ body: RawSpan, _ connection: Connection) {
        var reader = JuteReader(body)
        var size = 0
        if type == .multiRead {
            while size < Connection.outputEnough, let header = try? MultiHeader(from: &reader),
                !header.isDone
            {
                size += Stat.size + expectedSize(header.type, &reader)
            }
        } else {
            size = expectedSize(type, &reader)
        }
        guard size >= 4 << 10 else { return }
        load.work += Work.sending(size)
        connection.share.promisedBytes += size
        if connection.share.promisedBytes >= Connection.outputEnough { pause(connection) }
    }

    /// Skips a read, and returns the approximate size of its reply.
    private func expectedSize(_ type: OpCode, _ reader: inout JuteReader) -> Int {
        guard let path = try? reader.readBufferSpan() else { return 0 }
        let index = tree.find(path)
        try? reader.skip(type == .filteredList ? 2 : type.isExtendedRead ? 4 : 1)
        guard let index else { return 0 }
        return switch type {
        case .getData: tree.dataLength(of: index)
        case .getChildren, .getChildren2, .filteredList: tree.childCount(of: index) * 16
        case .listWithData, .listRecursive: Connection.outputEnough
        default: 0
        }
    }

    /// Tells the window of a committed write; `connection` is nil if another server has the client.
    func noteCommit(of header: TransactionHeader, _ connection: Connection?) {
        guard header.type != .createSession, header.type != .closeSession else { return }
        let time = now.monotonicMilliseconds
        turns.window.committed(
            connection?.outstanding.first?.weight ?? WriteWindow.baseWeight,
            isHeavy: time < connection?.share.isHeavyUntil ?? .min, now: time)
    }

    // MARK: Sessions

    /// Renews the session of a client that is active while its requests wait in the driver.
    package func clientHeard(_ id: ConnectionID, _ now: Moment) {
        self.now = now
        guard let connection = clients[id], connection.state == .established,
            !Mutant.waitingPingsIgnored.isOn
        else { return }
        if touch(connection) { connection.heardAt = now.monotonicMilliseconds }
        settle()
    }

    /// Keeps the sessions of delayed connections alive: their pings wait behind their requests.
    ///
    /// A client gives up its connection after two thirds of the timeout without a reply. So a connection
    /// that has waited for a quarter passes the others.
    func renewDelayedSessions() {
        let time = now.monotonicMilliseconds
        guard let due = delayed.nextDeadline, due <= time else { return }
        delayed.renewedAt = time
        for connection in exchange(&delayed.all, with: []) {
            connection.share.isListed = connection.share.delayedSince != nil
            guard let since = connection.share.delayedSince else { continue }
            delayed.all.append(connection)
            guard time - since >= DelayedConnections.interval, touch(connection) else { continue }
            connection.heardAt = time
            if time - since >= connection.timeout / 4, !connection.share.isUrgent {
                hurry(connection)
            }
        }
    }
}
