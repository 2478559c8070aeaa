// Detects, from outside, that a new process has replaced the process of a server.

internal import ServerProbes
internal import Synchronization
import SystemCalls

/// Watches a server until it has restarted, or until `end`.
///
/// The watch keeps a connection open, and asks the server again as soon as that closes. A server
/// that has lost its leader also closes its connections, but still answers. A stopped server does
/// not answer. If a new process has taken its place at once, counters that only grow are smaller
/// than before.
final class RestartWatch: Sendable {
    private let place: ProbeAddress
    private let thread = OwnThread("restart watch")
    private let state = Mutex((isOver: false, hasSeenRestart: false))

    /// Records the present state of the server, and begins to watch it.
    init(_ place: ProbeAddress) {
        self.place = place
        let before = ProcessFigures(of: place)
        thread.run { [self] in watch(since: before) }
    }

    /// Whether the process that ran at first has ended.
    var hasSeenRestart: Bool { state.withLock { $0.hasSeenRestart } }

    /// Stops watching.
    func end() { state.withLock { $0.isOver = true } }

    private var isOver: Bool { state.withLock { $0.isOver } }

    private func watch(since before: ProcessFigures) {
        while !isOver {
            switch ListenerProbe.answer(of: place) {
            case .nothing: return note()
            case .something where ProcessFigures(of: place) < before: return note()
            case .something: ListenerProbe.hold(place) { isOver }
            // The server is busy, or its host cannot be reached: neither proves a restart.
            case .unknown: MonotonicClock.sleep(milliseconds: 20)
            }
        }
    }

    private func note() { state.withLock { $0.hasSeenRestart = true } }
}

/// Asks whether a program listens at an address.
enum ListenerProbe {
    /// The result of the question.
    enum Answer {
        /// No program listens, or the listener closes without an answer.
        ///
        /// The proxy that publishes a container's port accepts connections even while the container
        /// is gone.
        case nothing
        case something
        case unknown
    }

    private static let timeout = 1.0

    /// Returns what answers at this address now.
    static func answer(of place: ProbeAddress) -> Answer {
        let answers = NetworkAddress.resolve(place.host, place.port).map { ask($0) }
        if answers.contains(.something) { return .something }
        return answers.isEmpty || answers.contains(.unknown) ? .unknown : .nothing
    }

    private static func ask(_ address: NetworkAddress) -> Answer {
        let end = MonotonicClock.seconds() + timeout
        let socket: CInt
        do { socket = try StreamSocket.connect(to: address, seconds: timeout) } catch {
            return error == .connectionRefused ? .nothing : .unknown
        }
        defer { Descriptor.close(socket) }
        guard StreamSocket.sendAll(Array("srvr".utf8), to: socket, seconds: 0) else {
            return .nothing
        }
        guard isReadable(socket, until: end) else { return .unknown }
        return (try? Descriptor.read(socket, count: 64))?.isEmpty == false ? .something : .nothing
    }

    /// Keeps a connection open until the other side closes it, but for one second at most.
    ///
    /// The other host can disappear without closing the connection.
    static func hold(_ place: ProbeAddress, until isOver: () -> Bool) {
        let end = MonotonicClock.seconds() + timeout
        for address in NetworkAddress.resolve(place.host, place.port) {
            let left = end - MonotonicClock.seconds()
            guard let socket = try? StreamSocket.connect(to: address, seconds: left) else {
                continue
            }
            defer { Descriptor.close(socket) }
            while !isOver(), MonotonicClock.seconds() < end {
                if isReadable(socket, until: min(end, MonotonicClock.seconds() + 0.1)) { return }
            }
            return
        }
    }

    private static func isReadable(_ socket: CInt, until end: Double) -> Bool {
        !Descriptor.wait(toRead: [socket], seconds: end - MonotonicClock.seconds()).isEmpty
    }
}

/// Counters of a process that only grow.
///
/// `zk_uptime` of Apache ZooKeeper's servers is not one of them: it starts again with every leader.
struct ProcessFigures: Equatable {
    private static let names: [Substring] = [
        "zk_bytes_received_count", "zk_looking_count", "zk_connection_request_count",
        "zk_cnt_fsynctime", "zk_cnt_election_time", "zk_cnt_dbinittime",
        "zk_cnt_snapshottime",
    ]
    private var values: [Substring: Int] = [:]

    init(_ figures: ServerFigures) {
        for name in ProcessFigures.names { values[name] = figures.count(name) }
        if figures["zk_version"]?.contains("aviary") ?? false {
            values["zk_uptime"] = figures.count("zk_uptime")
        }
    }

    fileprivate init(of place: ProbeAddress) {
        self.init(ServerFigures(ProbeAddress.ask("mntr", [place])[0]))
    }

    /// Whether `new` belongs to a process that has started later.
    static func < (new: ProcessFigures, old: ProcessFigures) -> Bool {
        names.contains { name in isLess(new, old, name) } || isLess(new, old, "zk_uptime")
    }

    private static func isLess(
        _ new: ProcessFigures, _ old: ProcessFigures, _ name: Substring
    ) -> Bool {
        guard let before = old.values[name], let now = new.values[name] else { return false }
        return now < before
    }
}
