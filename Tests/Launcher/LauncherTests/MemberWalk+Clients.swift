// What clients see of a change, after any walk. These changes leave the record as it is.

import AviaryRecords
import Configuration
import Reconciler

@testable import EnsemblePlan
@testable import Specs

extension MemberWalk {
    mutating func tryClients() async throws {
        guard (healthy.count - 1) * 2 > voterCount else { return }
        try await harm()
        try await continueHarm()
        try await moveBehindFirewall()
        try await rollWithClients()
        if (healthy.count - 2) * 2 > voterCount { try await loseHostInRoll() }
    }

    private mutating func outdated(_ name: String) throws -> FakeEnsemble {
        story.append(name)
        let ensemble = try ensemble()
        for server in ensemble.view.servers {
            ensemble.view.update(server.id) { $0.isCurrent = false }
        }
        return ensemble
    }

    private func run(_ ensemble: FakeEnsemble, to members: Membership) async -> ChangeFailure? {
        var settings = ChangeSettings()
        (settings.hasEdits, settings.timeout) = (true, 1)
        do { _ = try await ensemble.reconciler(to: members, settings).run() } catch {
            return error as? ChangeFailure ?? .interrupted
        }
        return nil
    }

    private mutating func harm() async throws {
        let ensemble = try outdated("a setting in the wrong unit")
        ensemble.areSettingsHarmful = true
        let failure = await run(ensemble, to: try record.membership())
        try check(failure != nil && ensemble.shutOut.isEmpty, "a server stays closed to clients")
        try check(
            ensemble.deeds.count { $0.hasPrefix("restart") } == 1, "a second server was touched")
    }

    private mutating func continueHarm() async throws {
        let ensemble = try outdated("the same change continues after an interruption")
        guard let first = ensemble.view.synced.min() else { return }
        (ensemble.areSettingsHarmful, ensemble.harmed) = (true, [first])
        ensemble.view.update(first) { $0.isCurrent = true }
        let failure = await run(ensemble, to: try record.membership())
        try check(failure != nil && ensemble.shutOut.isEmpty, "a server stays closed to clients")
        try check(
            !ensemble.deeds.contains { $0.hasPrefix("restart") }, "a second server was touched")
    }

    private mutating func moveBehindFirewall() async throws {
        story.append("all client ports move to blocked ones")
        let ensemble = try ensemble()
        var members = try record.membership()
        for (index, member) in members.members.enumerated() where ensemble.view.isSynced(member.id)
        {
            members.members[index].client?.port += 10_000
            ensemble.blockedPorts.insert(members.members[index].client?.port ?? 0)
        }
        guard case .serverFailed(let id, .shutsOutClients, _)? = await run(ensemble, to: members)
        else { return try check(false, "the change does not notice the firewall") }
        try check(ensemble.shutOut == [id], "a second server was touched")
    }

    private mutating func rollWithClients() async throws {
        let ensemble = try outdated("a roll with clients")
        for id in ensemble.view.synced {
            ensemble.view.update(id) { ($0.connections, $0.steersClients) = (1, true) }
        }
        let failure = await run(ensemble, to: try record.membership())
        try check(
            failure == nil && !ensemble.hasOutrunClients, "clients are refused twice in a row")
    }

    private mutating func loseHostInRoll() async throws {
        let ensemble = try outdated("a host dies in a roll")
        let followers = ensemble.view.synced.filter { $0 != ensemble.view.leader }.sorted()
        // The leader may hand over to any server, but only after all others have restarted.
        ensemble.dying = (choose(followers), choose([0, 1]))
        let failure = await run(ensemble, to: try record.membership())
        try check(
            failure == nil && ensemble.view.servers.allSatisfy { $0.isCurrent || !$0.isRunning },
            "the change has not gone on")
    }
}
