import AviaryJute
import AviaryRecords
import Quorum

@testable import Simulation

/// A few peers with simple disks, controlled by verbs.
///
/// Each of their actions becomes a line.
///
/// The peers are the real ones. Around them nothing takes time and nothing is random: messages
/// arrive at once, disks sync at once, and the clock moves only with a verb. This file has the
/// verbs; the events and the effects have files of their own.
final class Scenario {
    struct Server {
        let member: Member
        /// The configuration in the server's files, and a proposed newer one.
        var membership = Membership(version: 0, members: [])
        var proposed: Membership?
        /// The silence in milliseconds after which the server suspects its leader; 0 if it knows no
        /// signs of life.
        var leaderTimeout: Int64 = 0
        /// The name of the server's ensemble.
        var ensemble: ByteString?
        /// Whether the server may begin a new history.
        var mayBegin = true
        var disk = ToyDisk.begun
        var tree = ToyTree()
        /// nil while the server is down.
        var peer: QuorumPeer?
        /// The number of starts.
        ///
        /// Events for an earlier life are ignored.
        var life = 0
        /// Whether the server listens on its quorum port.
        var isListening = false
        /// Whether the server listens on its port for observers.
        var isListeningForObservers = false
        var isSyncing = false
        /// The parts of the log that learners still need.
        var logReadings: [LinkID: (after: Zxid, through: Zxid)] = [:]
        /// The kind of packet before which the server crashes.
        var fatalPacket: String?
        var client = Client.absent
    }

    /// The time that passes with each verb, in milliseconds: enough to dial again, too little for a
    /// timeout.
    private static let breath: Int64 = 50
    static let tickTime: Int64 = 200
    static let initLimit: Int64 = 10
    static let syncLimit: Int64 = 5
    /// The port for observers, the same on every host.
    static let observersPort: UInt16 = 900
    /// How many committed proposals a leader keeps in memory; few, so that it soon needs its disk.
    static let committedLogCountMax = 4
    /// How many proposals are read from a log at once.
    static let logPieceCount = 2

    var servers: [Server] = []
    /// Whether the members may change.
    private(set) var isDynamic = false
    /// Whether followers serve observers.
    private(set) var hasMasters = false
    /// Whether observers keep nothing on disk.
    private(set) var isDiskless = false
    /// How many observers may synchronize at the same time.
    private(set) var roomForObservers = 10
    var network = ScenarioNetwork()
    var now: Int64 { network.now }
    /// Set in a scenario of failover, which has default settings, clients, and a brief output with times.
    private(set) var sessionTimeout: Int64?
    /// The time from which that output counts.
    var paragraphStart: Int64 = 0
    var trial = RuleTrial()
    /// Whether votes are shown too.
    private(set) var showsVotes = false
    private var lines: [String] = []

    /// Performs a verb and everything that follows from it, and returns the lines about it.
    func perform(_ verb: ScenarioVerb) throws(ScenarioMistake) -> [String] {
        lines = []
        switch verb.name {
        case "servers": try make(verb)
        case "disk": try fill(verb)
        case "ensemble": try name(verb)
        case "dynamic": isDynamic = true
        case "masters": hasMasters = true
        case "diskless": isDiskless = true
        case "room": roomForObservers = try verb.number(0)
        case "list": try editList(verb)
        case "join": try join(verb)
        case "reconfig": try reconfigure(verb)
        case "handover": try handOver(verb)
        case "start": for host in try hosts(verb) { start(host) }
        case "crash": try crash(verb)
        case "write": try write(verb)
        case "purge": for host in try hosts(verb) { purge(host) }
        case "hold": network.hold(try host(verb, 0), try host(verb, 1))
        case "release": network.release(try host(verb, 0), try host(verb, 1))
        case "stall": for host in try hosts(verb) { network.hold(host, host) }
        case "resume": for host in try hosts(verb) { network.release(host, host) }
        case "failover":
            sessionTimeout = Int64(try verb.number(0))
            for host in servers.indices { servers[host].leaderTimeout = 400 }
        case "delay": try delay(verb)
        case "lose", "cut": try lose(verb)
        case "mend": network.mend()
        case "busy":
            let host = try host(verb, 0)
            servers[host].peer?.announce(isBusy: true, now: now)
            drive(host)
        case "show": showsVotes = true
        case "hide": showsVotes = false
        case "timeout": try limitSilence(verb)
        case "freeze": for host in try hosts(verb) { network.frozen.insert(host) }
        case "thaw": for host in try hosts(verb) { network.frozen.remove(host) }
        case "ephemerals":
            let (host, count) = (try host(verb, 0), try verb.number(1))
            servers[host].peer?.allowTime(forEphemerals: count)
        case "wait": pass(Int64(try verb.number(0)))
        case "status": for host in servers.indices { headline(host, state(of: host)) }
        default: throw verb.mistake("there is no such verb")
        }
        pass(sessionTimeout == nil ? Scenario.breath : 0)
        return lines
    }

    func note(_ host: Int, _ text: String) {
        if sessionTimeout == nil { headline(host, text) }
    }

    /// Adds a line that the brief output has too.
    func headline(_ host: Int, _ text: String) {
        lines.append(
            (sessionTimeout == nil ? "" : "\(now - paragraphStart) ms: ") + "\(host + 1) \(text)")
    }

    func host(_ verb: ScenarioVerb, _ place: Int) throws(ScenarioMistake) -> Int {
        let number = try verb.number(place)
        guard servers.indices.contains(number - 1) else {
            throw verb.mistake("there is no server \(number)")
        }
        return number - 1
    }

    private func hosts(_ verb: ScenarioVerb) throws(ScenarioMistake) -> [Int] {
        var hosts: [Int] = []
        for place in verb.words.indices { hosts.append(try host(verb, place)) }
        return hosts
    }

    // MARK: Before the start

    /// `servers 5 observers 2`: the last two are observers.
    private func make(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let count = try verb.number(0)
        let observers = verb.words.count > 1 ? try verb.number(2) : 0
        guard count > observers, count < 10 else { throw verb.mistake("too few or too many") }
        let members = (1...count).map { number in
            Scenario.member(number, number <= count - observers ? .participant : .observer)
        }
        let membership = Membership(version: 0, members: members)
        servers = members.map { Server(member: $0, membership: membership) }
    }

    /// `ensemble red 1 2`: servers 1 and 2 belong to the ensemble red.
    private func name(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        for place in 1..<max(1, verb.words.count) {
            servers[try host(verb, place)].ensemble = ByteString(try verb.word(0))
        }
    }

    /// `timeout 100`, or `timeout 100 1 2` if only these servers know signs of life.
    private func limitSilence(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let limit = Int64(try verb.number(0))
        for host in servers.indices
        where verb.words.count == 1 || verb.words.dropFirst().contains("\(host + 1)") {
            servers[host].leaderTimeout = limit
        }
    }

    /// `disk 1 empty`, `disk 1 lost`, or `disk 1 recovered 2 accepted 3 epoch 2 log 1.1 2.1`; each
    /// part is optional.
    ///
    /// Without this verb, a disk holds the empty database of a server that took part before.
    private func fill(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let host = try host(verb, 0)
        if verb.words.dropFirst() == ["empty"] {
            servers[host].disk = ToyDisk()
            return
        }
        if verb.words.dropFirst() == ["lost"] {
            servers[host].disk = ToyDisk()
            servers[host].mayBegin = false
            return
        }
        var disk = ToyDisk.begun
        var place = 1
        while place < verb.words.count {
            switch verb.words[place] {
            case "accepted": disk.persistAccepted(try verb.epoch(place + 1))
            case "recovered": disk.firstEpoch = try verb.epoch(place + 1)
            case "epoch":
                disk.persistCurrent(try verb.epoch(place + 1))
                disk.persistAccepted(max(disk.acceptedEpoch, disk.currentEpoch))
            case "log":
                for place in (place + 1)..<verb.words.count {
                    let zxid = try verb.zxid(place)
                    disk.append([Proposal(zxid: zxid, bytes: Array(verb.words[place].utf8))])
                }
                disk.flush()
                servers[host].disk = disk
                return
            default: throw verb.mistake("a disk has no \(verb.words[place])")
            }
            place += 2
        }
        servers[host].disk = disk
    }

    // MARK: Starts and crashes

    func start(_ host: Int) {
        guard servers[host].peer == nil else { return }
        var settings = QuorumSettings(
            myID: servers[host].member.id, tickTime: Scenario.tickTime,
            initLimit: Scenario.initLimit, syncLimit: Scenario.syncLimit,
            reconfigEnabled: isDynamic)
        settings.committedLogCountMax = Scenario.committedLogCountMax
        settings.snapshotSizeFactor = 0
        settings.observerMasterPort = hasMasters ? Scenario.observersPort : nil
        settings.observersKeepLog = !isDiskless
        settings.differenceSynchronizationsMax = roomForObservers
        settings.snapshotSynchronizationsMax = roomForObservers
        settings.ensemble = servers[host].ensemble
        settings.mayBegin = servers[host].mayBegin
        settings.leaderTimeout = servers[host].leaderTimeout
        if sessionTimeout != nil { (settings.tickTime, settings.logsSessionMoves) = (2000, true) }
        let (tree, history) = servers[host].disk.recover(
            recentMax: Scenario.committedLogCountMax)
        var peer = QuorumPeer(
            settings: settings, membership: servers[host].membership,
            lastSeen: servers[host].proposed, history: history, seed: 1)
        peer.takePart(in: trial)
        peer.start(now: now)
        servers[host].tree = tree
        servers[host].life += 1
        servers[host].peer = peer
        drive(host)
    }

    /// `crash 3`, or `crash 3 before COMMIT`: crashes the server when it is about to send that
    /// packet.
    private func crash(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let host = try host(verb, 0)
        if verb.words.count == 1 { return crash(host) }
        guard try verb.word(1) == "before" else { throw verb.mistake("before what?") }
        servers[host].fatalPacket = try verb.word(2)
    }

    /// Ends a server.
    ///
    /// Proposals that were not synced are lost, but sent packets arrive.
    func crash(_ host: Int) {
        servers[host].peer = nil
        servers[host].tree = ToyTree()
        servers[host].isListening = false
        servers[host].isListeningForObservers = false
        servers[host].isSyncing = false
        servers[host].logReadings = [:]
        servers[host].fatalPacket = nil
        servers[host].client = .absent
        servers[host].disk.crash(kept: 0)
        note(host, "crashes")
        network.closeAll(of: host)
    }

    /// Takes a snapshot and removes the log up to it.
    private func purge(_ host: Int) {
        let tree = servers[host].tree
        guard servers[host].peer != nil, !tree.entries.isEmpty else { return }
        note(host, "saves a snapshot of \(tree.last.told), and purges its log")
        servers[host].disk.save(tree, at: tree.last)
        servers[host].disk.purge()
    }

    // MARK: Clients

    /// `write 2 a b`: two clients of server 2 write at the same time.
    private func write(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let host = try host(verb, 0)
        for text in verb.words.dropFirst() {
            if case .leading = servers[host].peer?.status.role {
                propose(Array(text.utf8), host)
            } else if servers[host].peer?.status.role ?? .looking == .looking {
                note(host, "refuses \(text): it serves nobody")
            } else {
                servers[host].peer?.forward(
                    ForwardedRequest(
                        session: SessionID(1), cxid: Xid(1), type: .create,
                        body: Array(text.utf8), identities: []))
            }
        }
        drive(host)
    }

    func propose(_ body: [UInt8], _ host: Int) {
        guard let zxid = servers[host].peer?.nextZxid else { return }
        servers[host].peer?.propose(Proposal(zxid: zxid, bytes: body), now: now)
    }

    // MARK: Time

    private var earliestDeadline: Int64? {
        let awake = servers.indices.filter { !network.frozen.contains($0) }
        let deadlines = awake.flatMap { [servers[$0].peer?.nextDeadline, release(at: $0)?.time] }
        return (deadlines + [network.nextDue]).compactMap(\.self).min()
    }

    /// Lets time pass: all messages arrive, and all deadlines are met.
    private func pass(_ milliseconds: Int64) {
        let end = now + milliseconds
        settle()
        var wakes = 0
        while let next = earliestDeadline, next <= end {
            network.now = max(now, next)
            wakes += 1
            precondition(wakes < 10_000, "a peer wants to be woken at \(next) again and again")
            for host in servers.indices where !network.frozen.contains(host) {
                servers[host].peer?.hitDeadline(now: now)
                drive(host)
                releaseClientIfDue(host)
            }
            settle()
        }
        network.now = end
    }

    private func state(of host: Int) -> String {
        guard let status = servers[host].peer?.status else { return "is down" }
        let tree = servers[host].tree.entries.map(\.zxid.told).joined(separator: " ")
        return "\(status.role.told), in epoch \(status.currentEpoch),"
            + " holds \(tree.isEmpty ? "nothing" : tree)"
    }
}
