import AviaryRecords
import Salvage
import ServerCore
import Storage

/// Imagines, at random moments of a run, that some servers lose their disks and never return.
///
/// The run itself goes on. The report for the other disks, as after a power failure at that moment,
/// must name every acknowledged write that is lost, and none that these disks prove. After the
/// first report of each moment, a new server starts from the recovered files.
final class Disasters {
    /// How many losses are imagined at one moment.
    private static let lossCount = 5
    private static let copyCountMax = 4

    private var random: SeededGenerator
    /// The time of the next disaster.
    private(set) var nextLook: Int64 = 300_000
    /// Copies and backups from earlier moments.
    private var copies: [Wreck] = []
    /// Whether a new server has started at this moment.
    private var hasSuccessor = false

    init(seed: UInt64) { random = SeededGenerator(seed: seed ^ 0xd15a_57e2) }

    func look(at simulation: EnsembleSimulation) {
        nextLook = simulation.now + random.number(10_000...400_000)
        var wrecks: [Wreck] = []
        var damaged: [Wreck] = []
        for server in simulation.servers where !server.isDecaying {
            let seed = random.next()
            do throws(StorageError) {
                guard let wreck = try Wreck(server, seed: seed) else { continue }
                if let damage = wreck.remains.damage { throw damage }
                wrecks.append(wreck)
            } catch {
                return simulation.fail("the disk of server \(server.id) seems damaged: \(error)")
            }
            guard random.chance(1, in: 4) else { continue }
            // If no history can be read, the disk is as good as lost.
            if let wreck = (try? Wreck(damaged: server, seed: seed, &random)) ?? nil {
                damaged.append(wreck)
            }
        }
        hasSuccessor = false
        for _ in 0..<Disasters.lossCount { loseDisks(of: wrecks, damaged, simulation) }
        if random.chance(1, in: 4) { copy(wrecks, simulation) }
    }

    /// Keeps the files of a server, or a backup of what was committed.
    private func copy(_ wrecks: [Wreck], _ simulation: EnsembleSimulation) {
        guard let wreck = random.pick(wrecks) else { return }
        let server = simulation.servers.first { $0.id == wreck.remains.server }
        let committed = server.flatMap { $0.isServing ? $0.replica?.applied : nil }
        copies.append(wreck.copy(committed: random.chance(1, in: 2) ? committed : nil))
        if copies.count > Disasters.copyCountMax { copies.removeFirst() }
    }

    /// Takes some disks away, and damages some of the others.
    private func loseDisks(
        of wrecks: [Wreck], _ damaged: [Wreck], _ simulation: EnsembleSimulation
    ) {
        let survivors = random.number(1...3)
        var left = wrecks.filter { _ in random.chance(survivors, in: 4) }
        for wreck in damaged where random.chance(1, in: 2) {
            let place = left.firstIndex { $0.remains.server == wreck.remains.server }
            if let place { left[place] = wreck }
        }
        if random.chance(1, in: 3), let copy = random.pick(copies) { left.append(copy) }
        // A server that joins has members of its own, without a version.
        let known = left.compactMap(\.inForce).filter { $0.version > 0 }
        let disaster = LostMajority(
            inForce: known.isEmpty ? [simulation.membership] : known, remains: left.map(\.remains))
        do throws(LostMajority.Refusal) {
            let report = try disaster.report(without: Set(disaster.missing))
            simulation.count("disaster")
            check(report, of: disaster, left, among: wrecks, simulation)
            if !hasSuccessor { recover(report, left, simulation) }
        } catch {
            switch error {
            case .startable: simulation.count("disaster without a lost majority")
            case .nothingLeft: break
            default: simulation.fail("no report for the lost disks: \(error)")
            }
        }
    }

    private func check(
        _ report: DataLossReport, of disaster: LostMajority, _ left: [Wreck], among all: [Wreck],
        _ simulation: EnsembleSimulation
    ) {
        let kept = left[report.source]
        simulation.count(report.isComplete ? "empty bill" : "bill")
        if kept.remains.server == nil { simulation.count("copy recovered") }
        if kept.remains.damage != nil { simulation.count("damaged disk recovered") }
        if report.partlyThrough != nil { simulation.count("part of a snapshot recovered") }
        let lost = simulation.acknowledged.filter { kept.znodes[$0] == nil }.sorted()
        if !lost.isEmpty { simulation.count("writes lost") }
        let lastWrite = simulation.promises.lastWrite
        if report.isComplete, let path = lost.first {
            return simulation.fail("\(path) is lost, but the report denies a loss")
        }
        if report.isComplete, lastWrite > report.last {
            return simulation.fail(
                "\(lastWrite) is lost after \(report.last), but the report denies a loss")
        }
        for path in lost {
            // An earlier creation of the same znode was given up.
            guard let zxid = all.compactMap({ $0.znodes[path] }).max() else { continue }
            if zxid <= report.last {
                return simulation.fail("\(path) of \(zxid) is lost, but the report begins later")
            }
            if let owner = left.first(where: { $0.proves(path, of: zxid, against: kept) }) {
                return simulation.fail(
                    "\(path) is lost, but \(owner.remains.server.map { "server \($0)" } ?? "a copy")"
                        + " has it")
            }
        }
        if !report.isComplete, Disasters.isAllProven(disaster, by: kept) {
            simulation.fail("the report admits a loss, but each quorum had one of the disks left")
        }
    }

    /// Starts a new server from the history of a report, and compares it with the report.
    private func recover(
        _ report: DataLossReport, _ left: [Wreck], _ simulation: EnsembleSimulation
    ) {
        hasSuccessor = true
        let kept = left[report.source]
        let next: Successor
        do {
            next = try Successor(
                report, from: kept, among: left.map(\.remains),
                at: simulation.moment(0).wallMilliseconds)
        } catch {
            return simulation.fail("the history up to \(report.last) cannot be recovered: \(error)")
        }
        simulation.count("recovered server")
        guard let start = next.start, next.hasOwnMembers else {
            return simulation.fail("a recovered server does not lead its own members")
        }
        let seen = simulation.servers.compactMap { $0.replica?.applied }
        if let zxid = (seen + [simulation.promises.lastWrite]).first(where: { $0 >= start }) {
            simulation.fail(
                "a recovered server continues at \(start), but clients have seen \(zxid)")
        }
        let lost = simulation.acknowledged.filter {
            kept.znodes[$0] != nil && kept.znodes[$0] != next.znodes[$0]
        }
        if let path = lost.min() { simulation.fail("a recovered server lacks \(path)") }
        let end = report.partlyThrough ?? report.last
        if let path = next.znodes.filter({ $0.value > end }).keys.min() {
            simulation.fail("a recovered server has \(path), which came after \(end)")
        }
        if report.endsSessions, let session = next.sessions.min() {
            simulation.fail("session \(session) outlives a recovery that may have lost its writes")
        }
    }

    /// Returns whether no quorum can have decided anything without one of the disks that are left.
    private static func isAllProven(_ disaster: LostMajority, by kept: Wreck) -> Bool {
        let left = Set(disaster.remains.filter { $0.damage == nil }.compactMap(\.server))
        let newest = disaster.inForce.max { $0.version < $1.version }
        guard let newest, Zxid(newest.version) <= kept.remains.last else { return false }
        let proposed = disaster.remains.flatMap(\.members).filter { $0.version > newest.version }
        return ([newest] + proposed).allSatisfy { members in
            members.voters.count { !left.contains($0) } * 2 <= members.voters.count
        }
    }
}
