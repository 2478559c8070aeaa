import Quorum

/// The links between the servers of a scenario.
///
/// Messages arrive at once and in order, unless their link is held, delayed or loses packets. As in TCP,
/// a lost packet is sent again after a pause that doubles, and later ones of its connection wait for it.
///
/// A server's disk is its link to itself, so it can be held too.
struct ScenarioNetwork {
    enum Port {
        case election
        case quorum
        case observers
    }

    /// One end of a connection.
    ///
    /// A restarted server has a new life and new ends.
    struct End: Hashable {
        var server: Int
        var life: Int
        var link: LinkID
    }

    enum Event {
        case dialed(by: End, Port)
        case received(End, [UInt8], Port)
        case closed(End, Port)
        case synced(life: Int, generation: Int, count: Int)
        case logRead(life: Int, LinkID)
    }

    private struct Delivery {
        var from: Int
        var to: Int
        var event: Event
        var due: Int64
        var losses = 0

        /// The connection; nil for the work of a disk.
        var stream: (end: End, port: Port)? {
            switch event {
            case .dialed(let end, let port), .received(let end, _, let port),
                .closed(let end, let port):
                (end, port)
            case .synced, .logRead: nil
            }
        }
    }

    private struct Way: Hashable {
        var from: Int
        var to: Int
        var port: Port
    }

    private struct Pair: Hashable {
        var lower: Int
        var upper: Int

        init(_ one: Int, _ other: Int) { (lower, upper) = (min(one, other), max(one, other)) }
    }

    private var opposite: [End: End] = [:]
    private var ports: [End: Port] = [:]
    private var deliveries: [Delivery] = []
    private var held: Set<Pair> = []
    /// The servers whose processes are stopped: messages to them wait.
    var frozen: Set<Int> = []
    private var delays: [Pair: Int64] = [:]
    private var lossy: Set<Way> = []
    var now: Int64 = 0

    // MARK: What servers do

    mutating func dial(_ end: End, to server: Int, _ port: Port) {
        post(.dialed(by: end, port), from: end.server, to: server)
    }

    mutating func connect(_ end: End, _ other: End, _ port: Port) {
        opposite[end] = other
        opposite[other] = end
        ports[end] = port
        ports[other] = port
    }

    func server(opposite end: End) -> Int? { opposite[end]?.server }

    mutating func send(_ end: End, _ bytes: [UInt8]) {
        guard let other = opposite[end], let port = ports[end] else { return }
        post(.received(other, bytes, port), from: end.server, to: other.server)
    }

    /// Closes a link; the other end notices it after everything that was sent.
    mutating func close(_ end: End) {
        guard let other = opposite.removeValue(forKey: end), let port = ports[end] else { return }
        opposite[other] = nil
        ports[end] = nil
        ports[other] = nil
        post(.closed(other, port), from: end.server, to: other.server)
    }

    mutating func closeAll(of server: Int) {
        let ends = opposite.keys.filter { $0.server == server }
        for end in ends.sorted(by: { $0.link < $1.link }) { close(end) }
    }

    /// Starts work on a server's disk; it ends when its turn comes.
    mutating func work(_ server: Int, _ event: Event) {
        post(event, from: server, to: server)
    }

    private mutating func post(_ event: Event, from: Int, to: Int) {
        let due = now + delays[Pair(from, to), default: 0]
        deliveries.append(Delivery(from: from, to: to, event: event, due: due))
    }

    // MARK: What scenarios do

    mutating func delay(_ one: Int, _ other: Int, by time: Int64) {
        delays[Pair(one, other)] = time
    }

    mutating func lose(from: Int, to: Int, _ port: Port) {
        lossy.insert(Way(from: from, to: to, port: port))
    }

    /// Ends all delays and losses; a lost packet still waits for its next try.
    mutating func mend() { (delays, lossy) = ([:], []) }

    /// When the next delayed or repeated message is due.
    var nextDue: Int64? { deliveries.lazy.map(\.due).filter { $0 > now }.min() }

    /// Holds all messages between two servers until they are released.
    mutating func hold(_ one: Int, _ other: Int) { held.insert(Pair(one, other)) }

    mutating func release(_ one: Int, _ other: Int) { held.remove(Pair(one, other)) }

    /// Returns the next event that arrives, and the server that gets it.
    mutating func next() -> (server: Int, event: Event)? {
        var waiting: Set<End> = []
        for (index, delivery) in deliveries.enumerated() {
            if let end = delivery.stream?.end, !waiting.insert(end).inserted { continue }
            guard delivery.due <= now, !held.contains(Pair(delivery.from, delivery.to)),
                !frozen.contains(delivery.to)
            else { continue }
            guard let pause = retransmission(of: delivery) else {
                return (delivery.to, deliveries.remove(at: index).event)
            }
            deliveries[index].due = now + pause << delivery.losses
            deliveries[index].losses += 1
        }
        return nil
    }

    /// Returns Linux's first pause after the loss of such a packet; nil if the packet arrives.
    private func retransmission(of delivery: Delivery) -> Int64? {
        guard let port = delivery.stream?.port else { return nil }
        let isLost = lossy.contains(Way(from: delivery.from, to: delivery.to, port: port))
        guard case .dialed = delivery.event else { return isLost ? 200 : nil }
        return isLost || lossy.contains(Way(from: delivery.to, to: delivery.from, port: port))
            ? 1000 : nil
    }
}
