package import AviaryRecords

/// A network of byte streams between numbered hosts.
///
/// Bytes of one connection stay in order, but can be split anywhere. Different connections have no
/// common order. The network delays bytes, holds them back during partitions, and loses them only
/// with their connection. All times are in microseconds.
package final class SimulatedNetwork {
    /// One end of a connection; the dialing host has side 0.
    package struct End: Hashable, Sendable {
        /// The number of the connection.
        package var connection: Int
        /// The side of the connection: 0 or 1.
        package var side: Int

        /// The other end of the connection.
        package var opposite: End { End(connection: connection, side: 1 - side) }
    }

    /// An event that the network reports to a host.
    package enum Event: Sendable {
        /// Another host has dialed a port of this host.
        case accepted(port: Int)
        /// The host's dial has succeeded.
        case dialed
        /// The host's dial has failed.
        case dialFailed
        /// Bytes have arrived.
        case received([UInt8])
        /// The connection was closed or reset.
        case closed
    }

    /// A message on its way.
    ///
    /// The simulation schedules the message, and passes it to `arrive` when its time has come.
    package struct Transit: Sendable {
        enum Payload {
            case knock
            case answer(Bool)
            case bytes([UInt8])
            case close
        }
        var to: End
        var payload: Payload
        /// The position among all messages to this end, from 0; -1 before the message is sent.
        var place = -1
    }

    /// The quality of the network.
    package struct Conditions: Sendable {
        /// The usual delay, in microseconds.
        package var delay: ClosedRange<Int64> = 50...500
        /// The delay of some messages, in microseconds.
        package var longDelay: ClosedRange<Int64> = 2000...30000
        /// How many of 1000 messages have the long delay.
        package var longDelays = 0
        /// How many of 1000 writes are split into pieces.
        package var cuts = 100

        /// Creates the conditions of a calm network.
        package init() {}
    }

    /// One end of a connection, with the messages on their way to it.
    private struct Side {
        let host: Int
        /// Whether this end still sends and receives.
        var isOpen: Bool
        /// The arrival time of the last message to this end.
        ///
        /// Later messages do not arrive earlier.
        var arrival: Int64 = 0
        /// How many messages were sent to this end, and how many have arrived.
        ///
        /// They keep the order.
        var sent = 0
        var arrived = 0
        /// Messages that a partition holds back.
        var held: [Transit] = []

        init(host: Int, isOpen: Bool) {
            self.host = host
            self.isOpen = isOpen
        }
    }

    private final class Connection {
        let port: Int
        var isEstablished = false
        private var dialer: Side
        private var listener: Side

        init(from: Int, to: Int, port: Int) {
            self.port = port
            self.dialer = Side(host: from, isOpen: true)
            self.listener = Side(host: to, isOpen: false)
        }

        subscript(side: Int) -> Side {
            _read { if side == 0 { yield dialer } else { yield listener } }
            _modify { if side == 0 { yield &dialer } else { yield &listener } }
        }
    }

    /// The current quality of the network.
    package var conditions = Conditions()
    /// The checksum of all messages.
    private(set) var digest = RunDigest()
    private var random: SeededGenerator
    /// The connections by number, from 1; nil for closed connections.
    private var connections: [Connection?] = [nil]
    private var listening: Set<Int> = []
    private var blocked: Set<Int> = []
    /// The links that lose large packets.
    private var narrow: Set<Int> = []
    /// The links that lose a fifth of their packets, and the blocked port of other links.
    private var lossy: Set<Int> = []
    private var blockedPorts: [Int: Int] = [:]
    /// The delays of single slow links.
    private var slow: [Int: ClosedRange<Int64>] = [:]
    /// The messages sent since the last call of `takeDepartures`, with their arrival times.
    private var departures: [(Transit, time: Int64)] = []

    /// Creates a network; the generator decides the delays.
    package init(random: SeededGenerator) { self.random = random }

    /// Returns the messages sent since the last call, with their arrival times.
    package func takeDepartures() -> [(Transit, time: Int64)] {
        let taken = departures
        departures = []
        return taken
    }

    // MARK: Actions of hosts

    /// Starts or stops listening on a port.
    package func listen(host: Int, port: Int, _ isOn: Bool) {
        let key = host * 64 + port
        if isOn { listening.insert(key) } else { listening.remove(key) }
    }

    /// Dials a port.
    ///
    /// The returned end receives the result as an event.
    package func dial(from: Int, to: Int, port: Int, now: Int64) -> End {
        let end = End(connection: connections.count, side: 0)
        connections.append(Connection(from: from, to: to, port: port))
        depart(Transit(to: end.opposite, payload: .knock), now)
        return end
    }

    /// Sends bytes to the other end.
    package func send(_ end: End, _ bytes: [UInt8], now: Int64) {
        guard connections[end.connection]?[end.side].isOpen ?? false else { return }
        var rest = bytes[...]
        while random.chance(conditions.cuts, in: 1000), rest.count > 1 {
            let count = random.number(1...rest.count - 1)
            depart(Transit(to: end.opposite, payload: .bytes(Array(rest.prefix(count)))), now)
            rest = rest.dropFirst(count)
        }
        let last = rest.count == bytes.count ? bytes : Array(rest)
        depart(Transit(to: end.opposite, payload: .bytes(last)), now)
    }

    /// Closes an end.
    ///
    /// The other end receives `.closed` after all bytes that were sent before.
    package func close(_ end: End, now: Int64) {
        guard let connection = connections[end.connection], connection[end.side].isOpen else {
            return
        }
        connection[end.side].isOpen = false
        depart(Transit(to: end.opposite, payload: .close), now)
    }

    // MARK: Faults

    /// Resets a connection.
    ///
    /// All bytes on their way are lost, and both ends receive `.closed`.
    package func reset(_ number: Int, now: Int64) {
        guard let connection = connections[number], connection.isEstablished else { return }
        // Numbers are never used again, so messages still on their way are ignored. Both ends get
        // the event under this number.
        connections[number] = nil
        for side in 0...1 where connection[side].isOpen {
            let end = End(connection: number, side: side)
            resets.append((end, connection[side].host))
        }
    }

    private var resets: [(End, host: Int)] = []

    /// Returns the ends of connections that were reset since the last call.
    ///
    /// Their hosts receive `.closed`.
    package func takeResets() -> [(end: End, host: Int)] {
        let taken = resets
        resets = []
        return taken.map { (end: $0.0, host: $0.host) }
    }

    /// Closes all connections and ports of a crashed host.
    ///
    /// With `silently`, the other hosts are not informed.
    package func crash(host: Int, silently: Bool, now: Int64) {
        for number in connections.indices {
            guard let connection = connections[number] else { continue }
            for side in 0...1 where connection[side].host == host && connection[side].isOpen {
                if silently {
                    connection[side].isOpen = false
                } else {
                    close(End(connection: number, side: side), now: now)
                }
            }
        }
        for port in 0..<64 { listening.remove(host * 64 + port) }
    }

    /// The established connections that are open at both ends.
    package var established: [Int] {
        connections.indices.filter { number in
            guard let connection = connections[number] else { return false }
            return connection.isEstablished && connection[0].isOpen && connection[1].isOpen
        }
    }

    /// Holds back all messages from one host to another.
    ///
    /// Their connections stay open.
    package func block(from: Int, to: Int) { blocked.insert(from * 64 + to) }

    /// The same for the connections to one port.
    func block(from: Int, to: Int, port: Int) { blockedPorts[from * 64 + to] = port }

    /// Loses packets from one host to another, which TCP repeats after a pause that doubles.
    func losePackets(from: Int, to: Int) { lossy.insert(from * 64 + to) }

    var isLossy: Bool { !lossy.isEmpty }

    /// Holds back large messages from one host to another, and all that follow on their connections.
    func narrow(from: Int, to: Int) { narrow.insert(from * 64 + to) }

    /// Sets the delay of all messages from one host to another, in microseconds.
    package func slowDown(from: Int, to: Int, _ delay: ClosedRange<Int64>) {
        slow[from * 64 + to] = delay
    }

    /// Whether messages are held back or very slow between some hosts.
    package var isImpaired: Bool {
        !blocked.isEmpty || !slow.isEmpty || !narrow.isEmpty || !lossy.isEmpty
            || !blockedPorts.isEmpty
    }

    /// Ends all partitions and slow links, and sends the messages that were held back.
    ///
    /// Between the hosts `late`, the held messages wait 0.9 s more, as for a retransmission by TCP.
    package func heal(now: Int64, late: [Int] = []) {
        blocked = []
        slow = [:]
        (narrow, lossy, blockedPorts) = ([], [], [:])
        for number in connections.indices {
            guard let connection = connections[number] else { continue }
            let isLate = late.contains(connection[0].host) && late.contains(connection[1].host)
            for side in 0...1 {
                let held = connection[side].held
                connection[side].held = []
                for transit in held { depart(transit, isLate ? now + 900_000 : now) }
            }
        }
    }

    // MARK: Arrivals

    /// Returns the host at an end; nil if the connection is closed.
    package func host(at end: End) -> Int? { connections[end.connection]?[end.side].host }

    /// Returns the destination of a message; nil if its connection is closed.
    package func destination(of transit: Transit) -> Int? {
        connections[transit.to.connection]?[transit.to.side].host
    }

    /// Delivers a message whose time has come.
    ///
    /// Returns the host and its event; nil if a partition holds the message back, or if no host
    /// notices it.
    package func arrive(
        _ transit: Transit, now: Int64
    ) -> (host: Int, end: End, event: Event)? {
        let end = transit.to
        guard let connection = connections[end.connection] else { return nil }
        let host = connection[end.side].host
        if !narrow.isEmpty, case .bytes(let bytes) = transit.payload, bytes.count > 1400,
            narrow.contains(connection[end.opposite.side].host * 64 + host)
        {
            connection[end.side].held.append(transit)
            return nil
        }
        if !blocked.isEmpty || !blockedPorts.isEmpty || !connection[end.side].held.isEmpty {
            let from = connection[end.opposite.side].host
            if !connection[end.side].held.isEmpty || blocked.contains(from * 64 + host)
                || blockedPorts[from * 64 + host] == connection.port
            {
                connection[end.side].held.append(transit)
                return nil
            }
        }
        guard transit.place == connection[end.side].arrived else {
            // An earlier message was held back by a partition, and must arrive first.
            depart(transit, now)
            return nil
        }
        connection[end.side].arrived += 1
        switch transit.payload {
        case .knock:
            let isListening = listening.contains(host * 64 + connection.port)
            connection[1].isOpen = isListening
            depart(Transit(to: end.opposite, payload: .answer(isListening)), now)
            return isListening ? (host, end, .accepted(port: connection.port)) : nil
        case .answer(let isListening):
            guard connection[end.side].isOpen else { return nil }
            if !isListening {
                connections[end.connection] = nil
                return (host, end, .dialFailed)
            }
            connection.isEstablished = true
            return (host, end, .dialed)
        case .bytes(let bytes):
            if connection[end.side].isOpen { return (host, end, .received(bytes)) }
            // A restarted host does not know this connection, and closes it.
            let isUp = listening.contains { $0 / 64 == host }
            if isUp { depart(Transit(to: end.opposite, payload: .close), now) }
            return nil
        case .close:
            guard connection[end.side].isOpen else { return nil }
            connections[end.connection] = nil
            return (host, end, .closed)
        }
    }

    private func depart(_ transit: Transit, _ now: Int64) {
        var transit = transit
        let (connection, side) = (connections[transit.to.connection], transit.to.side)
        if transit.place < 0, let connection {
            transit.place = connection[side].sent
            connection[side].sent += 1
        }
        let isLong = random.chance(conditions.longDelays, in: 1000)
        var usual = isLong ? conditions.longDelay : conditions.delay
        if !slow.isEmpty, let connection {
            let (from, to) = (connection[1 - side].host, connection[side].host)
            usual = slow[from * 64 + to] ?? usual
        }
        var delay = random.number(usual)
        if !lossy.isEmpty, let connection,
            lossy.contains(connection[1 - side].host * 64 + connection[side].host)
        {
            while delay < 1_000_000, random.chance(1, in: 5) { delay += delay + 200_000 }
        }
        let time = max(now + delay, connection?[side].arrival ?? 0)
        connection?[side].arrival = time
        note(transit, time)
        departures.append((transit, time))
    }
}

extension SimulatedNetwork {
    private func note(_ transit: Transit, _ time: Int64) {
        digest.add(time)
        digest.add(Int64(transit.to.connection * 2 + transit.to.side))
        switch transit.payload {
        case .knock: digest.add(1)
        case .answer(let isListening): digest.add(isListening ? 2 : 3)
        case .bytes(let bytes): digest.add(bytes)
        case .close: digest.add(4)
        }
    }
}

extension SimulatedNetwork.Event {
    /// A readable name for traces.
    var name: String {
        switch self {
        case .accepted(let port): "accepted at \(port)"
        case .dialed: "dialed"
        case .dialFailed: "dial failed"
        case .received(let bytes): "received \(bytes.count)"
        case .closed: "closed"
        }
    }
}
