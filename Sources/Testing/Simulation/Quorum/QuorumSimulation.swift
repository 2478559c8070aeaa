import AviaryJute
import AviaryRecords
import Quorum

/// An ensemble of quorum peers on a simulated network, with simulated disks and clocks.
///
/// One seed decides the whole run.
///
/// The simulation first injects faults and checks that no promise is broken. Then it repairs
/// everything and expects that the ensemble works again. Times are in microseconds, except
/// those of the settings, which are in milliseconds.
package final class QuorumSimulation {
    /// A scheduled event.
    enum Event {
        case transit(SimulatedNetwork.Transit)
        case closed(SimulatedNetwork.End, host: Int)
        case deadline(host: Int, life: Int)
        case synced(host: Int, life: Int, generation: Int, count: Int)
        case logRead(host: Int, life: Int, LinkID)
        case start(host: Int)
        case write
        case chaos
    }

    /// The options of a run.
    package struct Options: Sendable {
        /// How long the run has faults, in microseconds.
        package var chaosTime: Int64 = 4_000_000
        /// How long the ensemble may need to recover afterwards, in microseconds.
        package var calmTime: Int64 = 20_000_000
        /// The parts of the run that are left out.
        package var limits = RunLimits()
        /// Whether first leaders take their epochs from clocks that differ, as after a restore.
        package var isRestored = false
        /// Whether some servers have recovered data, and the others the data from before.
        package var isRecovered = false
        /// Whether clones of voters run too, or servers with the disks of an earlier ensemble.
        package var hasCopies = false
        /// Whether an operator rolls out an edited member list.
        package var editsList = false
        /// Whether to print every step.
        package var isTraced = false

        /// Creates the options that the tests use.
        package init() {}
    }

    static let quorumPort = 1
    static let electionPort = 2
    static let tickTime: Int64 = 200

    /// The seed of this run.
    package let seed: UInt64
    let options: Options
    var random: SeededGenerator
    var network: SimulatedNetwork
    var queue = EventQueue<Event>()
    var now: Int64 = 0
    var servers: [SimulatedPeer] = []
    let membership: Membership
    var checker: QuorumChecker
    let packetChecker = PacketChecker()
    var schedule: FaultSchedule
    var lastWord: CrashAfterPacket?
    var roll: ListRoll?
    /// Repeats old election messages on new connections.
    var echo: ElectionEcho
    var isCalm = false
    /// Whether the ensemble must work at the end of the run.
    var mustSettle = true
    var lastOperation: UInt64 = 0
    /// The operations whose clients have received a reply.
    var acknowledged: Set<UInt64> = []
    /// The number of crashes for 100,000 effects.
    let suddenDeaths: Int
    /// The number of handled events.
    package private(set) var eventCount = 0
    /// The first failure.
    package private(set) var failure: String?
    /// How often certain events occurred, by name.
    ///
    /// Tests check with it that a run reached its goal.
    package internal(set) var counts: [String: Int] = [:]

    /// Creates an ensemble of three to five participants and up to two observers.
    package init(seed: UInt64, options: Options = Options()) {
        self.seed = seed
        self.options = options
        var random = SeededGenerator(seed: seed)
        self.network = SimulatedNetwork(random: random.fork())
        let voters = [3, 3, 3, 5, 5, 4][random.below(6)]
        let observers = [0, 0, 1, 2][random.below(4)]
        let members = (1...voters + observers).map { number in
            let host = Endpoint(host: "host", port: UInt16(number))
            return Member(
                id: ServerID(Int64(number)), quorum: host, election: host, client: nil,
                role: number <= voters ? .participant : .observer)
        }
        self.membership = Membership(version: 0, members: members)
        self.checker = QuorumChecker()
        let isNew = random.chance(1, in: 2)
        self.schedule = FaultSchedule(
            QuorumSimulation.faultKinds, random: random.fork(), limits: options.limits)
        self.suddenDeaths = [0, 30, 30, 100][random.below(4)]
        let areClocksSkewed = random.chance(1, in: 2)
        self.echo = ElectionEcho(random: random.fork())
        for member in members {
            let server = SimulatedPeer(member: member, disk: isNew ? ToyDisk() : .begun)
            if areClocksSkewed { server.clock.rate = random.number(900...1100) }
            servers.append(server)
        }
        if !isNew, random.chance(1, in: 2) {
            // Some servers have accepted an epoch of a leader that was never established.
            for number in 0..<(voters - 1) / 2 {
                servers[number].disk.persistAccepted(Epoch(Int32(random.number(1...4))))
            }
        }
        self.random = random
        if options.isRecovered { divideByRecovery() }
        if options.hasCopies { addCopies() }
        if options.editsList { prepareRoll() }
    }

    /// Executes the run; returns nil if it was successful, otherwise the first failure.
    package func run() -> String? {
        for host in servers.indices {
            queue.schedule(.start(host: host), at: random.number(0...300_000))
        }
        queue.schedule(.write, at: 100_000)
        queue.schedule(.chaos, at: 200_000)
        rollOut()
        run(until: options.limits.chaosTime ?? options.chaosTime)
        heal()
        let end = now + options.calmTime
        while failure == nil, now < end, !isSettled {
            run(until: min(end, now + 500_000))
            relieve()
        }
        if failure == nil, !isSettled, mustSettle { fail("not settled after healing: \(summary)") }
        if failure == nil, isSettled { checkEnd() }
        if failure == nil, options.hasCopies, insiders.count == servers.count { joinTwins() }
        counts["echoed"] = echo.count
        return failure
    }

    func run(until end: Int64) {
        while failure == nil, let time = queue.nextTime, time <= end {
            guard let (time, event) = queue.popFirst() else { return }
            now = time
            eventCount += 1
            handle(event)
            if eventCount > 3_000_000 { fail("the simulation does not come to an end") }
        }
        if failure == nil { now = max(now, end) }
    }

    /// Returns the host whose process must handle the event; nil if no process handles it.
    private func host(of event: Event) -> Int? {
        switch event {
        case .transit(let transit): network.destination(of: transit)
        case .closed(_, let host), .deadline(let host, _), .synced(let host, _, _, _),
            .logRead(let host, _, _):
            host
        case .start, .write, .chaos: nil
        }
    }

    private func handle(_ event: Event) {
        if let host = host(of: event), servers[host].stoppedUntil > now {
            queue.schedule(event, at: servers[host].stoppedUntil)
            return
        }
        switch event {
        case .transit(let transit):
            if let (host, end, event) = network.arrive(transit, now: now) {
                deliver(event, at: end, to: host)
            }
        case .closed(let end, let host):
            deliver(.closed, at: end, to: host)
        case .deadline(let host, let life):
            guard servers[host].life == life, servers[host].peer != nil else { return }
            servers[host].timer = nil
            servers[host].peer?.hitDeadline(now: time(host))
            perform(host)
        case .synced(let host, let life, let generation, let count):
            synced(host, life, generation, count)
        case .logRead(let host, let life, let link):
            logRead(host, life, link)
        case .start(let host):
            start(host)
        case .write:
            write()
        case .chaos:
            doHarm()
        }
        schedulePending()
    }

    /// Schedules the messages that the network has sent, and the events of reset connections.
    func schedulePending() {
        for (transit, time) in network.takeDepartures() {
            queue.schedule(.transit(transit), at: time)
        }
        for (end, host) in network.takeResets() {
            queue.schedule(.closed(end, host: host), at: now + random.number(10...2000))
        }
    }

    /// Returns the time that the clock of a server shows.
    func time(_ host: Int) -> Int64 { servers[host].clock.milliseconds(at: now) }

    // MARK: For tests and reports

    /// The checksum of everything that the peers have sent.
    package var digest: UInt64 { network.digest.value }
    /// The simulated time so far, in microseconds.
    package var elapsed: Int64 { now }
    /// The faults of the run, with their times in microseconds.
    package var faults: [(number: Int, fault: Fault, time: Int64)] { schedule.history }
    /// The number of faults, including those that were left out.
    package var faultCount: Int { schedule.count }
    /// The number of client operations.
    package var operationCount: Int { Int(lastOperation) }

    func fail(_ reason: String) {
        if failure == nil {
            let kind = options.hasCopies ? "copies " : options.editsList ? "lists " : ""
            failure = kind + "seed \(seed), \(now) us: \(reason)"
            trace { reason }
        }
    }

    func trace(_ text: () -> String) {
        if options.isTraced { print("\(now) \(text())") }
    }

    func count(_ name: String) { counts[name, default: 0] += 1 }

    /// The state of all servers.
    var summary: String {
        servers.map { server in
            guard let status = server.peer?.status else { return "\(server.member.id) down" }
            return
                "\(server.member.id) \(status.role) \(status.phase) epoch \(status.currentEpoch)"
                + "/\(status.acceptedEpoch) logged \(status.lastLogged)"
                + " committed \(status.lastCommitted)"
        }.joined(separator: "; ")
    }
}
