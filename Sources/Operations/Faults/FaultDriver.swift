import Ensembles
import Messages
import ServerHosts
import Storage
import SystemCalls

/// Lets servers fail while a command runs, in the order of a plan.
///
/// New faults begin only when all servers work again. So a majority always works, however long a server
/// takes to return.
struct FaultDriver {
    private enum Phase: Equatable {
        case recovering
        case resting(until: Double)
        case failing(until: Double)
        case over
    }

    private var ensemble: ManagedEnsemble
    private let links: ServerLinks?
    private var plan: FaultPlan
    private var round: FaultPlan.Round?
    private var phase = Phase.recovering
    private let begun = MonotonicClock.seconds()
    /// A file that the command deletes to end the faults early.
    let mark: String
    private let isLoud: Bool
    private let show: (Message) -> Void
    /// What has happened and was not shown yet, a line for each fault and each repair.
    private var lines: [Message] = []
    /// How many of these lines are kept; there are about two in a second.
    private static let linesMax = 1000

    /// Prepares the faults of `seed`; `links` are needed to part servers.
    init(
        _ seed: UInt64, _ ensemble: ManagedEnsemble, _ links: ServerLinks?, mark: String,
        isLoud: Bool, show: @escaping (Message) -> Void
    ) throws {
        guard let countMax = ensemble.status().quorum.mayFail, countMax > 0 else {
            throw LauncherError(
                .misused,
                "--chaos needs at least three voting servers: a majority of them always works")
        }
        plan = FaultPlan(
            seed: seed, servers: ensemble.servers.map(\.server.id), countMax: countMax,
            kinds: links == nil ? [.kill, .pause] : FaultPlan.Kind.allCases)
        self.ensemble = ensemble
        self.links = links
        self.mark = mark
        self.isLoud = isLoud
        self.show = show
        try LauncherFile.write("Delete this file to stop the faults.\n", to: mark)
    }

    /// Does what is due.
    mutating func proceed() {
        let now = MonotonicClock.seconds()
        if phase != .over, (try? POSIXFileSystem().exists(mark)) != true {
            mend()
            phase = .over
        }
        switch phase {
        case .over: break
        case .recovering:
            guard ensemble.status().isReady else { return }
            let next = plan.next()
            round = next
            phase = .resting(until: now + Double(next.rest) / 1000)
        case .resting(let end) where now >= end:
            begin()
            phase = .failing(until: now + Double(round?.length ?? 0) / 1000)
        case .failing(let end) where now >= end:
            mend()
            phase = .recovering
        case .resting, .failing: break
        }
    }

    private mutating func begin() {
        for fault in round?.faults ?? [] {
            switch fault.kind {
            case .kill: send(.kill, fault.server)
            case .pause: send(.stop, fault.server)
            case .part: links?.part(parted)
            }
            note("server \(fault.server) \(fault.kind.beginning)")
        }
    }

    /// The servers that the present round parts from the others.
    private var parted: Set<Int> {
        Set((round?.faults ?? []).filter { $0.kind == .part }.map(\.server))
    }

    /// Ends all present faults.
    mutating func mend() {
        guard case .failing = phase else { return }
        for fault in round?.faults ?? [] {
            switch fault.kind {
            case .kill:
                do { _ = try ensemble.start(fault.server) } catch {
                    note("server \(fault.server) does not start: \(error)")
                    continue
                }
            case .pause: send(.resume, fault.server)
            case .part: links?.part([])
            }
            note("server \(fault.server) \(fault.kind.ending)")
        }
    }

    private func send(_ signal: Signal, _ id: Int) {
        let server = ensemble.servers.first { $0.server.id == id }
        if let server { _ = try? ServerProcess(server).signal(signal) }
    }

    private mutating func note(_ text: Message) {
        let milliseconds = Int((MonotonicClock.seconds() - begun) * 1000)
        let fraction = String(1000 + milliseconds % 1000).dropFirst()
        let line: Message = "\(milliseconds / 1000).\(fraction) s: \(text)"
        if isLoud { return show("aviary: \(line)") }
        lines.append(line)
        if lines.count > FaultDriver.linesMax { lines.removeFirst() }
    }

    /// Shows what has happened, unless it was shown at once.
    func report(seed: UInt64) {
        guard !lines.isEmpty else { return }
        let all: Message = lines.joined(separator: "\n  ")
        show("faults of --chaos \(seed):\n  \(all)")
    }
}

extension FaultPlan.Kind {
    /// What the timeline says of a server when the fault begins.
    fileprivate var beginning: String {
        switch self {
        case .kill: "is killed"
        case .pause: "is paused"
        case .part: "is cut off from the others"
        }
    }

    /// What the timeline says of the server when the fault ends.
    fileprivate var ending: String {
        switch self {
        case .kill: "was started again"
        case .pause: "continues"
        case .part: "reaches the others again"
        }
    }
}
