// Runs the launcher's reconciler on simulated servers. The simulation injects faults between the
// steps, and often replaces the reconciler by one that knows nothing of the earlier steps.

import AviaryRecords
import Configuration
import EnsemblePlan
import Reconciler

/// An operator that changes the members of an ensemble in ten stages.
///
/// The ensemble goes from three participants to five, three, one and three. Then every server is
/// replaced, in an order that the seed decides. In the end an observer joins, becomes a
/// participant, and the leader leaves.
package final class PlannedChange: SimulatedOperator {
    private var goal: Membership?
    private var reconciler: Reconciler?
    private let runtime = SimulatedRuntime()
    private var random: UInt64
    /// The number of goals so far, including the empty one after the last change.
    package private(set) var stageCount = 0
    /// How often a new operator took over.
    package private(set) var deathCount = 0
    /// Steps that cost the ensemble its majority.
    private var violations: [String] = []
    private var lastID: Int64 = 3
    /// The servers that must still be replaced.
    private var old: [Int64] = []
    /// How often the replaced server was the leader.
    package private(set) var replacedLeaders = 0
    /// How often the replaced server was not the leader.
    package private(set) var replacedFollowers = 0

    /// Creates an operator; the seed decides when a new one takes over.
    package init(seed: UInt64) { random = seed &* 0x9e37_79b9_7f4a_7c15 | 1 }

    private func chance(_ count: UInt64) -> Bool {
        random ^= random << 13
        random ^= random >> 7
        random ^= random << 17
        return random % count == 0
    }

    /// Handles an acknowledged ordinary write: it proves that the last seen configuration is
    /// active.
    package func acknowledged() { runtime.confirmedVersion = runtime.view.committed?.version }

    /// Returns the step of the next pass.
    package func decide(_ seen: SimulatedEnsembleView) -> SimulatedStep? {
        // A new operator does not know the steps of the last one.
        if chance(8) {
            (reconciler, runtime.confirmedVersion) = (nil, nil)
            deathCount += 1
        }
        let view = Self.view(seen)
        guard let goal = goal ?? nextGoal(view) else { return nil }
        self.goal = goal
        (runtime.view, runtime.step) = (view, nil)
        // If the reconciler gives up before its step, the operator types the command again.
        for _ in 0..<2 where runtime.step == nil {
            let current = reconciler ?? runtime.makeReconciler(to: goal)
            let result = current.passAtOnce()
            reconciler = result == nil ? nil : current
            if case .done? = result { (self.goal, reconciler) = (nil, nil) }
            if result != nil { break }
        }
        guard let step = runtime.step else { return .wait }
        check(step, view)
        return Self.carriedOut(step)
    }

    /// The first error of the run; nil if all changes succeeded and no step cost the majority.
    package var complaint: String? {
        violations.first ?? (stageCount < 10 ? "only \(stageCount) of 10 changes began" : nil)
    }

    /// Returns the goal after the last one.
    private func nextGoal(_ view: EnsembleView) -> Membership? {
        guard let leader = view.leader, let committed = view.committed else {
            // Without a leader the goal is the current configuration.
            return view.committed
        }
        stageCount += 1
        var ids = committed.members.map(\.id.rawValue)
        func new() -> Int64 {
            lastID += 1
            return lastID
        }
        switch stageCount {
        case 1: ids += [new(), new()]
        case 2: ids = ids.filter { $0 != leader.rawValue }.suffix(3).map { $0 }
        case 3: ids = [ids.last { $0 != leader.rawValue } ?? ids[0]]
        case 4: ids += [new(), new()]
        case 5...7:
            if stageCount == 5 { old = ids }
            let leaves = old.remove(at: old.count > 1 && chance(2) ? 0 : old.count - 1)
            if leaves == leader.rawValue { replacedLeaders += 1 } else { replacedFollowers += 1 }
            ids = ids.filter { $0 != leaves } + [new()]
        case 8: return made(ids, observers: [new()])
        case 9: ids = ids.filter { $0 != leader.rawValue }
        default: return nil
        }
        return made(ids)
    }

    private func made(_ ids: [Int64], observers: [Int64] = []) -> Membership {
        let members =
            ids.map { EnsembleSimulation.memberForOperators(Int($0), .participant) }
            + observers.map { EnsembleSimulation.memberForOperators(Int($0), .observer) }
        return Membership(version: 0, members: members.sorted { $0.id < $1.id })
    }

    static func view(_ seen: SimulatedEnsembleView) -> EnsembleView {
        let last = seen.servers.first { $0.mode == "leader" }?.lastZxid
        let others = seen.servers.count { $0.mode == "follower" }
        let servers = seen.servers.map { server in
            let files: ObservedServer.Files =
                switch server.files {
                case .joiner: .joiner
                case .member: .member
                case .former: .former
                }
            let isSynced =
                server.mode == "leader"
                || (server.mode != nil && seen.syncedLearners >= others
                    && last?.epoch == server.lastZxid.epoch)
            return ObservedServer(
                id: server.id, isRunning: server.isRunning,
                mode: server.mode.flatMap { ObservedServer.Mode(rawValue: $0) },
                isSynced: isSynced, files: files)
        }
        return EnsembleView(
            committed: seen.committed, servers: servers)
    }

    /// Checks that a step of the operator does not cost the ensemble its majority.
    private func check(_ step: ChangeStep, _ view: EnsembleView) {
        guard let committed = view.committed else { return }
        let next: Membership
        var synced = view.synced
        switch step {
        case .stop(let id), .restart(let id):
            synced.remove(id)
            next = committed
        case .add, .remove, .change: next = view.after(step).committed ?? committed
        default: return
        }
        if QuorumMargin(committed, synced: view.synced).mayFail == nil { return }
        if QuorumMargin(next, synced: synced).mayFail == nil, committed.voters.count > 2 {
            violations.append("\(step.text): \(synced) of \(next.voters)")
        }
    }

    static func carriedOut(_ step: ChangeStep) -> SimulatedStep {
        switch step {
        case .awaitQuorum, .awaitSync, .replaceAll: .wait
        case .start(let id): .start(id)
        case .startJoiner(let id): .startJoiner(id)
        case .stop(let id): .stop(id)
        case .retire(let id): .retire(id)
        case .restart(let id), .reload(let id): .restart(id)
        case .add(let member), .change(let member): .reconfigure(joining: member, leaving: nil)
        case .remove(let id): .reconfigure(joining: nil, leaving: id)
        case .handOver(_, let successor): .handOver(to: successor)
        case .confirm: .write
        }
    }
}
