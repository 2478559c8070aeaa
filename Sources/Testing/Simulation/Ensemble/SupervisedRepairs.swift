import AviaryRecords
import EnsemblePlan
import Reconciler

/// Two supervisors with the real planner and reconciler, among reboots, partitions and a lost host.
///
/// Both are active, and share only what the launcher has on disk. Each is often killed.
final class SupervisedRepairs: SimulatedOperator {
    static let faults: [Fault] = [
        .crash, .crash, .crashLeader, .partition, .deafness, .heal, .heal, .reset,
    ]
    /// In seconds; a reboot takes up to 1.5.
    private static let waitingTime = 2.5
    private static let budget = 4

    private var random: SeededGenerator
    private var planners = [RepairPlanner(), RepairPlanner()]
    /// The supervisor that holds the lock for changes.
    private var change: (owner: Int, reconciler: Reconciler)?
    private let runtime = SimulatedRuntime()
    private var record = [1, 2, 3]
    private var wanted: [Int]?
    private var ledger = RepairLedger()
    private var lastID = 3
    /// When a host is lost; nil if none is, or if it has happened.
    private var lossAt: Double?
    private var lost: Int?
    /// For each server, when it was seen to be down after it had run.
    private var crashes: [Int: [Double]] = [:]
    private var running: Set<Int> = []
    private(set) var complaint: String?

    init(seed: UInt64) {
        random = SeededGenerator(seed: ~seed)
        lossAt = random.chance(2, in: 3) ? Double(random.below(2000)) / 1000 : nil
    }

    func acknowledged() { runtime.confirmedVersion = runtime.view.committed?.version }

    func decide(_ seen: SimulatedEnsembleView) -> SimulatedStep? {
        let view = PlannedChange.view(seen)
        check(seen)
        guard let leader = view.leader?.number else { return .wait }
        let report = LeaderReport(leader: leader, learners: seen.learners.map(\.number))
        // Before all servers have data, the loss of one can cost the majority.
        if let time = lossAt, seen.now > time, wanted == nil, view.synced.count == 3 {
            (lossAt, lost) = (nil, random.pick(record))
            return .lose(ServerID(Int64(lost ?? 0)))
        }
        for owner in planners.indices { supervise(as: owner, report, seen) }
        guard let reconciler = change?.reconciler else {
            let isWhole = wanted == nil && lossAt == nil && report.present.isSuperset(of: record)
            return seen.isCalm && isWhole && !record.contains(lost ?? 0) ? nil : .wait
        }
        (runtime.view, runtime.step) = (view, nil)
        switch reconciler.passAtOnce() {
        case .done?: (record, wanted, ledger.goal, change) = (wanted ?? record, nil, nil, nil)
        case nil: (ledger.failure, change) = ("failed", nil)
        case .again?: break
        }
        return runtime.step.map(PlannedChange.carriedOut) ?? .wait
    }

    private func supervise(as owner: Int, _ report: LeaderReport, _ seen: SimulatedEnsembleView) {
        if random.chance(1, in: change?.owner == owner ? 6 : 600) {
            planners[owner] = RepairPlanner()
            if change?.owner == owner { (change, runtime.confirmedVersion) = (nil, nil) }
        }
        // A person clears a failure when the faults are over.
        if seen.isCalm { ledger.failure = nil }
        var situation = RepairPlanner.Situation(
            now: seen.now, wallTime: seen.now, members: record, report: report)
        (situation.isLocked, situation.openGoal, situation.ledger) = (
            change != nil, wanted?.description, ledger
        )
        switch planners[owner].decide(situation, waitingTime: Self.waitingTime, budget: Self.budget)
        {
        case .rest, .wait, .held, .giveUp: return
        case .resume: break
        case .replace(let ids):
            checkReplacement(of: ids[0], seen)
            lastID += 1
            wanted = record.filter { $0 != ids[0] } + [lastID]
            ledger.begin(wanted?.description ?? "", now: seen.now)
        }
        let members = (wanted ?? record).map {
            EnsembleSimulation.memberForOperators($0, .participant)
        }
        let absent = Set(record.filter { !report.present.contains($0) }.map { ServerID(Int64($0)) })
        change = (
            owner,
            runtime.makeReconciler(to: Membership(version: 0, members: members), absent: absent)
        )
    }

    private func check(_ seen: SimulatedEnsembleView) {
        let now = Set(seen.servers.filter(\.isRunning).map(\.id.number))
        for id in running.subtracting(now) { crashes[id, default: []].append(seen.now) }
        running = now
        let count = seen.committed.voters.count
        if !(3...4).contains(count) {
            complaint = complaint ?? "the ensemble has had \(count) voters"
        }
    }

    /// A repair needs a lost host, a partition, or a server that crashes again before it is back.
    private func checkReplacement(of id: Int, _ seen: SimulatedEnsembleView) {
        let begun = seen.now - Self.waitingTime
        let isLooping = crashes[id, default: []].contains { $0 > begun }
        guard id != lost, seen.impairedUntil < begun, !isLooping else { return }
        complaint = complaint ?? "server \(id) was replaced, although it has only rebooted"
    }
}
