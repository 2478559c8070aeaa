import AviaryJute
import AviaryRecords
import Quorum
import ServerCore

/// Complete servers and their clients on a simulated network, with simulated disks and clocks.
///
/// One seed decides the whole run. `QuorumSimulation` tests only the peers; this simulation tests
/// everything between the socket of a client and the file system. All times are in microseconds.
package final class EnsembleSimulation {
    enum Event {
        case transit(SimulatedNetwork.Transit)
        case closed(SimulatedNetwork.End, host: Int)
        case deadline(host: Int, life: Int)
        case synced(host: Int, life: Int, count: Int)
        case logRead(host: Int, life: Int, LinkID)
        case start(host: Int)
        case client(Int)
        case guest(Int)
        case holders
        case writer(Int)
        case stranded(host: Int, StrandedStep)
        case depose(host: Int, isCutOff: Bool)
        case chaos
    }

    static let quorumPort = 1
    static let electionPort = 2
    static let clientPort = 3
    /// The port where followers serve observers in some runs; the number is the same on every host.
    static let observersPort = 4
    /// The distance between the numbers of two ports of one server.
    static let portSpan = 100
    static let tickTime: Int64 = 200

    /// The seed of this run.
    package let seed: UInt64
    let isTraced: Bool
    /// How long the run has faults, in microseconds.
    let chaosTime: Int64
    /// The time within which the servers start at the beginning, in microseconds.
    let startTime: Int64
    var random: SeededGenerator
    var network: SimulatedNetwork
    var queue = EventQueue<Event>()
    var now: Int64 = 0
    var servers: [SimulatedServer] = []
    var clients: [SimulatedClient] = []
    /// The members at the beginning of the run.
    let membership: Membership
    /// The ids and member lines of the servers.
    let naming: ServerNaming
    /// Whether members join and leave in this run.
    let isReconfiguring: Bool
    /// All configurations that any server has put into force, ordered by version.
    var configurations: [Membership] = []
    /// The crash point at which about every second life of a server ends, in addition to other
    /// faults.
    let powerGoesAt: CrashPoint?
    let limits: RunLimits
    lazy var trial = RuleTrial(without: Set(limits.absentRules))
    var schedule: FaultSchedule
    var lastWord: CrashAfterPacket?
    /// A client's end of a connection whose server crashes as soon as it has answered.
    var lastHandshake: SimulatedNetwork.End?
    /// A server that restarts; the members change before it serves clients.
    var latecomer: Int?
    let packetChecker: PacketChecker
    let storageChecker = StorageChecker()
    let promises = ClientPromises()
    /// The digest of the tree at each zxid, with the server that had it first.
    var digests: [Zxid: (digest: UInt64, server: ServerID)] = [:]
    /// How often an idle client moves to another server, out of 20 times.
    let restlessness: Int
    let snapshotTransactionCount: Int
    /// Whether servers take a snapshot of all logged transactions when they start.
    ///
    /// Servers of Apache ZooKeeper do so, and Aviary must accept their data directories.
    let snapshotsAtStart: Bool
    /// The maximum number of bytes by which a log file is extended in advance.
    let preallocationMax: Int64
    /// The maximum number of additional bytes in a client's write.
    let paddingMax: Int
    var operationTotal = 0
    /// The latest epoch in which a server has led.
    var newestEpoch = Epoch.zero
    /// The operator that changes the members step by step; nil in most runs.
    let admin: (any SimulatedOperator)?
    /// The clients that use recipes; nil in most runs.
    private(set) var guests: RecipeGuests?
    /// The clients that hold locks; nil in most runs.
    private(set) var holders: LockHolders?
    /// The partial faults, in place of all others; nil in most runs.
    private(set) var sickness: Sickness?
    /// The operator who wipes disks, in place of all faults and clients; nil in most runs.
    private(set) var slips: Slips?
    /// The losses of disks that are only imagined; nil in most runs.
    private let disasters: Disasters?
    /// Whether servers lose whole files in this run; only then do they keep their `KnownZxids`.
    let losesFiles: Bool
    /// Whether the leader moves often, and clients leave connections without closing them.
    let movesLeader: Bool
    /// The last configuration that the operator has read, to avoid parsing the same text again.
    var consulted: (text: [UInt8], membership: Membership)?
    var isOperatorDone = false
    var isCalm = false
    /// Until this time servers may have missed messages, because the network was impaired.
    var impairedUntil: Int64 = 0
    /// Clients send no requests until this time.
    var quietUntil: Int64 = 0
    /// Repeats old election messages on new connections.
    var echo: ElectionEcho
    /// Whether clients repeat writes without a reply after a reconnect.
    let clientsRepeat: Bool
    var eventCount = 0
    /// The first failure.
    package private(set) var failure: String?
    /// How often certain events occurred, by name.
    package internal(set) var counts: [String: Int] = [:]
    /// Created znodes whose clients have received a reply.
    ///
    /// They are never deleted.
    var acknowledged: Set<Path> = []

    /// Creates an ensemble of three or five participants, sometimes with an observer, and its
    /// clients.
    package init(
        seed: UInt64, chaosTime: Int64? = nil, startTime: Int64 = 300_000,
        limits: RunLimits = RunLimits(), powerGoesAt: CrashPoint? = nil, isTraced: Bool = false,
        naming: ServerNaming = .plain, operator admin: (any SimulatedOperator)? = nil,
        guestCount: Int = 0, hasDisasters: Bool = false, losesFiles: Bool = false,
        hasLockHolders: Bool = false, movesLeader: Bool = false, isSick: Bool = false,
        hasSlips: Bool = false
    ) {
        self.seed = seed
        self.powerGoesAt = powerGoesAt
        self.limits = limits
        self.admin = admin
        // A planned change has many steps, and faults must be able to occur between all of them.
        self.chaosTime =
            chaosTime ?? (admin == nil || admin is SupervisedRepairs ? 5_000_000 : 12_000_000)
        self.startTime = startTime
        self.isTraced = isTraced
        self.naming = naming
        (self.losesFiles, self.movesLeader) = (losesFiles, movesLeader)
        self.disasters = hasDisasters ? Disasters(seed: seed) : nil
        self.packetChecker = PacketChecker(
            observersKeepLog: EnsembleSimulation.observersKeepLog(seed))
        var random = SeededGenerator(seed: seed)
        self.network = SimulatedNetwork(random: random.fork())
        let voters = admin == nil ? [3, 3, 3, 5][random.below(4)] : 3
        let observers = admin == nil ? [0, 0, 1][random.below(3)] : 0
        self.isReconfiguring =
            admin != nil || movesLeader
            || !hasSlips && (isSick ? seed % 5 < 3 : random.chance(1, in: 2))
        let spares = admin != nil ? 9 : isReconfiguring && !isSick ? random.number(0...2) : 0
        let members = (1...voters + observers).map { number in
            naming.member(number, number <= voters ? .participant : .observer)
        }
        self.membership = Membership(version: 0, members: members)
        self.schedule = FaultSchedule(
            admin is SupervisedRepairs
                ? SupervisedRepairs.faults
                : hasLockHolders
                    ? LockHolders.faults
                    : EnsembleSimulation.faultKinds
                        + repeatElement(.lostFiles, count: losesFiles ? 12 : 0),
            random: random.fork(), limits: limits)
        self.restlessness = [1, 1, 5, 20][random.below(4)]
        // The steps of a planned change are tested, so its servers take fewer snapshots.
        let counts = admin == nil ? [10, 60, 60] : [60, 60, 200]
        self.snapshotTransactionCount = counts[random.below(3)]
        self.snapshotsAtStart = random.chance(1, in: 3)
        self.paddingMax = isSick ? 0 : [0, 0, 2000][random.below(3)]
        let areClocksSkewed = random.chance(1, in: 2)
        self.echo = ElectionEcho(random: random.fork())
        self.clientsRepeat = random.chance(1, in: 2)
        self.preallocationMax = [0, 0, 3000, 20_000][random.below(4)]
        self.random = random
        let rates: ClosedRange<Int64> = hasLockHolders || isSick ? 990...1010 : 900...1100
        for number in 1...voters + observers + spares {
            let server = SimulatedServer(
                id: naming.id(number), joining: naming.member(number, .observer),
                membership: membership, isDynamic: isReconfiguring)
            server.clockError = self.random.number(-5000...5000)
            if areClocksSkewed { server.clock.rate = self.random.number(rates) }
            server.isKnown = number <= voters + observers
            servers.append(server)
        }
        addClients()
        let own = SeededGenerator(seed: ~seed)
        if hasLockHolders { holders = LockHolders(self, random: own) }
        if isSick { sickness = Sickness(self, random: own) }
        if hasSlips { slips = Slips(self, random: own) }
        if guestCount > 0 { guests = RecipeGuests(self, count: guestCount, random: own) }
    }

    private func addClients() {
        for number in 0..<(admin == nil ? 4 : 5) {
            var client = SimulatedClient(number: number, host: servers.count + number)
            client.isOperator = number == 4
            clients.append(client)
        }
    }

    /// Returns the index of the server with this host name in a configuration.
    static func index(of host: ByteString) -> Int {
        (Int(host.description.drop { !$0.isNumber }) ?? 1) - 1
    }

    /// Whether observers write the transactions to a log.
    var observersKeepLog: Bool { EnsembleSimulation.observersKeepLog(seed) }

    private static func observersKeepLog(_ seed: UInt64) -> Bool { seed % 5 != 2 }

    /// Executes the run; returns nil if it was successful, otherwise the first failure.
    package func run() -> String? {
        if let slips {
            slips.run()
            return failure
        }
        for host in servers.indices where admin == nil || servers[host].isKnown {
            queue.schedule(.start(host: host), at: random.number(0...startTime))
        }
        for client in clients.indices {
            queue.schedule(.client(client), at: random.number(100_000...400_000))
        }
        for guest in guests?.guests.indices ?? 0..<0 {
            queue.schedule(.guest(guest), at: 400_000)
        }
        if holders != nil { queue.schedule(.holders, at: 200_000) }
        runFaults()
        if disasters != nil { return failure }
        heal()
        if admin != nil {
            // The operator completes the change without further faults.
            let end = now + 60_000_000
            while failure == nil, now < end, !isOperatorDone { run(until: now + 100_000) }
            if failure == nil, !isOperatorDone { fail("the change comes to no end: \(summary)") }
            if failure == nil, let complaint = admin?.complaint { fail(complaint) }
            beginInspection()
        }
        // Each server has an inspector. The inspectors continue until all of them have seen the
        // same.
        let end = now + 30_000_000
        while failure == nil, now < end, !isSettled || guests?.isDone == false {
            run(until: min(end, now + 500_000))
            relieve()
        }
        if failure == nil, !isSettled { fail("not settled after healing: \(summary)") }
        if failure == nil, guests?.isDone == false { fail("the recipes do not come to an end") }
        if failure == nil { checkSlowReader() }
        counts["events"] = eventCount
        counts["echoed"] = echo.count
        counts["misdirected"] = servers.reduce(0) { $0 + $1.fileSystem.misdirectionCount }
        return failure
    }

    func run(until end: Int64) {
        while failure == nil, let time = queue.nextTime, time <= end {
            guard let (time, event) = queue.popFirst() else { return }
            now = time
            eventCount += 1
            handle(event)
            if let disasters, now >= disasters.nextLook { disasters.look(at: self) }
            if eventCount > 3_000_000 { fail("the simulation does not come to an end") }
            if eventCount % 10_000 == 0 { checkSize() }
        }
        if failure == nil { now = max(now, end) }
    }

    /// Fails if the disks grow without limit, which would also exhaust the memory of this machine.
    private func checkSize() {
        let size = servers.reduce(0) { $0 + $1.fileSystem.keptSize }
        if size > 1 << 30 { fail("the disks contain \(size) bytes") }
    }

    /// Returns the server whose process must handle the event; nil if no process handles it.
    private func server(of event: Event) -> SimulatedServer? {
        let host: Int? =
            switch event {
            case .transit(let transit): network.destination(of: transit)
            case .closed(_, let host), .deadline(let host, _), .synced(let host, _, _),
                .logRead(let host, _, _):
                host
            case .start, .client, .guest, .holders, .writer, .stranded, .depose, .chaos: nil
            }
        return host.flatMap { $0 < servers.count ? servers[$0] : nil }
    }

    private func handle(_ event: Event) {
        if let server = server(of: event), server.stoppedUntil > now {
            queue.schedule(event, at: server.stoppedUntil)
            return
        }
        switch event {
        case .transit(let transit):
            if let (host, end, event) = network.arrive(transit, now: now) {
                deliver(event, at: end, to: host)
            }
        case .closed(let end, let host): deliver(.closed, at: end, to: host)
        case .deadline(let host, let life):
            guard servers[host].life == life else { return }
            hitDeadline(host)
        case .synced(let host, let life, let count): synced(host, life, count)
        case .logRead(let host, let life, let link): logRead(host, life, link)
        case .start(let host): start(host)
        case .client(let number): act(number)
        case .guest(let number):
            if let next = guests?.act(number) { queue.schedule(.guest(number), at: next) }
        case .holders:
            holders?.act()
            if !isCalm { queue.schedule(.holders, at: now + 4000) }
        case .writer(let number): write(number)
        case .stranded(let host, let step): goOn(step, host)
        case .depose(let host, let isCutOff): depose(host, isCutOff: isCutOff)
        case .chaos: doHarm()
        }
        for (transit, time) in network.takeDepartures() {
            queue.schedule(.transit(transit), at: time)
        }
        for (end, host) in network.takeResets() {
            queue.schedule(.closed(end, host: host), at: now + random.number(10...2000))
        }
    }

    func deliver(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End, to host: Int) {
        if host < servers.count {
            deliverToServer(event, at: end, to: host)
        } else if host >= LockHolders.firstHost {
            holders?.received(event, at: end, host: host)
            slips?.depositor.received(event, at: end)
            sickness?.writers[host - SteadyWriter.firstHost].received(event, at: end)
        } else if host >= RecipeGuests.firstHost {
            guests?.received(event, at: end, host: host)
        } else {
            deliverToClient(event, at: end, host - servers.count)
        }
    }

    func moment(_ host: Int) -> Moment {
        Moment(
            monotonicMilliseconds: servers[host].clock.milliseconds(at: now),
            wallMilliseconds: 1_700_000_000_000 + now / 1000 + servers[host].clockError)
    }

    func fail(_ reason: String) {
        if failure == nil {
            let usual =
                losesFiles
                ? slips == nil ? "files" : "slips"
                : admin == nil ? "ensemble" : admin is SupervisedRepairs ? "repairs" : "planned"
            let kind =
                disasters != nil
                ? "disasters"
                : movesLeader
                    ? "moves" : holders != nil ? "locks" : sickness != nil ? "sickness" : usual
            failure = "\(kind) seed \(seed), \(now) us: \(reason)"
            trace { reason }
        }
    }

    func trace(_ text: () -> String) {
        if isTraced { print("\(now) \(text())") }
    }

    func count(_ name: String) { counts[name, default: 0] += 1 }

    private var summary: String {
        servers.map { server in
            "\(server.id) \(server.replica == nil ? "down" : "up")"
        }.joined(separator: ", ")
            + "; "
            + clients.map { "client \($0.number) \($0.state) at \($0.target)" }
            .joined(separator: ", ")
    }
}
