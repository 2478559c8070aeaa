// The reconciler carries out the steps of a walk, and the laws of every change are checked.

import AviaryRecords
import Configuration
import Messages
import Reconciler

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import ServerHosts
@testable import Specs

extension MemberWalk {
    enum Fault {
        /// The checks find a typo, a taken or blocked port, or the files of another ensemble.
        case address
        /// Two joining servers push each other off the leader.
        case joinersCollide
    }

    var voterCount: Int { record.servers.count { !$0.isObserver } }

    private var down: [Int] {
        record.servers.map(\.id).filter { dead.contains($0) || blocked[$0] != nil }
    }

    /// The voters that serve.
    var healthy: [Int] {
        record.servers.filter { !$0.isObserver && !down.contains($0.id) }.map(\.id)
    }

    var desired: DesiredState {
        var desired = DesiredState(
            record, replacing: record, formerIDs: former.map(\.id), former: former
        ) { _ in true }
        desired.serving = { [down, record] in Set(record.servers.map(\.id)).subtracting(down) }
        desired.leftovers = leftovers
        return desired
    }

    mutating func ensemble() throws -> FakeEnsemble {
        let leader = Int64(choose(healthy))
        let ensemble = FakeEnsemble(
            running(try record.membership(), leader: leader, dead: down.map(Int64.init)))
        ensemble.dead = Set(dead.map { ServerID(Int64($0)) })
        for (id, port) in blocked { ensemble.takenPorts[ServerID(Int64(id))] = UInt16(port) }
        return ensemble
    }

    private func failure(of ensemble: FakeEnsemble, to wanted: Membership) async -> (any Error)? {
        var settings = ChangeSettings()
        (settings.hasEdits, settings.timeout) = (true, 0.2)
        do { _ = try await ensemble.reconciler(to: wanted, settings).run() } catch { return error }
        return nil
    }

    /// Makes a change; returns false if it is refused, and then no member has changed.
    mutating func change(
        _ name: String, _ fault: Fault? = nil, _ edit: (inout DesiredState) throws -> Void
    ) async throws -> Bool {
        story.append(name + (fault.map { ", with the fault \($0)" } ?? ""))
        var desired = desired
        do { try edit(&desired) } catch { try check(false, "\(error)") }
        let (wanted, old, ensemble) = (desired.spec, try record.membership(), try ensemble())
        let members = try wanted.membership()
        ensemble.interimClientPorts =
            InterimPorts(from: record, to: wanted) { _ in true }.clientPorts
        let joiners = members.members.map(\.id).filter { old.member($0) == nil }
        let mayFail = ensemble.mayFail
        ensemble.isLauncherCutOff = story.count % 5 == 0
        var turn = 0
        if fault == .address { ensemble.fault = ChangePlan.Obstacle(reason: "a typo", advice: "") }
        ensemble.afterSleep = { view in
            turn += 1
            guard fault == .joinersCollide, turn < 100 else { return }
            view.update(joiners[turn % 2]) { $0.isSynced = false }
        }
        if let error = await failure(of: ensemble, to: members) {
            // No plan can know that a dead server will stay dead at its new address.
            let moved = old.members.filter { ensemble.view.committed?.member($0.id) != $0 }
            isStuck =
                !moved.isEmpty
                && moved.allSatisfy { dead.contains($0.id.number) && members.member($0.id) != nil }
                && ensemble.view.committed?.members.map(\.id) == old.members.map(\.id)
            if isStuck { return false }
            try check(ensemble.view.committed == old, "\(error) has ended the change half way")
            try check(
                !ensemble.isDesiredSaved || fault == .joinersCollide, "a refused change stays open")
            // With a quorum of healthy servers before and after, a dead one is no reason.
            let sound = members.voters.count { !down.contains($0.number) }
            try check(
                fault != nil || !down.isEmpty && (sound - 1) * 2 <= members.voters.count, "\(error)"
            )
            return false
        }
        try check(fault == nil, "the change has passed over the fault")
        try check(ensemble.view.committed?.members == members.members, "wrong members")
        try check(
            ensemble.mayFailMin >= min(mayFail, ensemble.mayFail),
            "fewer servers could fail than before and after the change")
        former += record.servers.filter { old in !wanted.servers.contains { $0.id == old.id } }
        record = EnsembleRecord.spec(EnsembleRecord.text(of: wanted), name: wanted.name)
        for server in record.servers
        where blocked[server.id] ?? server.ports.client != server.ports.client {
            blocked[server.id] = nil
            try check(
                ensemble.startCountAtTakenPorts[ServerID(Int64(server.id))] == nil,
                "a server was started at its taken port")
        }
        let serving = ensemble.view.synced.map(\.number)
        try check(healthy.allSatisfy(serving.contains), "a healthy server is left out")
        try check(healthy.count * 2 > voterCount, "there is no quorum")
        return true
    }

    /// Applies a setting with which no server comes back.
    ///
    /// It must cost one restart at most.
    mutating func applyFatalSetting() async throws {
        story.append("a fatal setting")
        let ensemble = try ensemble()
        ensemble.areSettingsFatal = true
        for server in ensemble.view.servers {
            ensemble.view.update(server.id) { $0.isCurrent = false }
        }
        let error = await failure(of: ensemble, to: try record.membership())
        let restarts = ensemble.deeds.filter {
            $0.hasPrefix("restart") || $0.hasPrefix("roll-back")
        }
        try check(
            error != nil && restarts.count <= 2, "the change goes on after it has broken a server")
    }
}
