// The reconciler over a fake runtime: interruptions, timeouts and refusals.

import AviaryRecords
import EnsemblePlan
import Messages
import Reconciler
import Testing

private func three(outdated: Bool = false) -> FakeEnsemble {
    var view = running(members([1, 2, 3], version: 1), leader: 3)
    for server in view.servers { view.update(server.id) { $0.isCurrent = !outdated } }
    return FakeEnsemble(view)
}

private func failure(_ reconciler: Reconciler) async -> ChangeFailure? {
    do { _ = try await reconciler.run() } catch { return error as? ChangeFailure }
    return nil
}

@Test(arguments: [[1, 2, 3, 4, 5], [1, 2, 4], [4, 5, 6], [1, 2, 3]] as [[Int64]])
func `a change does the same if a new reconciler takes over after any pass`(ids: [Int64])
    async throws
{
    let whole = three(outdated: true)
    _ = try await whole.reconciler(to: members(ids)).run()
    #expect(whole.view.committed?.members == members(ids).members && !whole.deeds.isEmpty)
    for passCount in 1... {
        let ensemble = three(outdated: true)
        let killed = ensemble.reconciler(to: members(ids))
        for _ in 0..<passCount {
            guard case .again(let pause) = try await killed.pass() else { return }
            if pause > 0 { ensemble.sleep(milliseconds: pause) }
        }
        #expect(ensemble.isDesiredSaved)
        _ = try await ensemble.reconciler(to: members(ids)).run()
        #expect(ensemble.deeds == whole.deeds && !ensemble.isDesiredSaved)
    }
}

@Test func `a server that does not come back is rolled back, and no other one restarts`() async {
    let ensemble = three(outdated: true)
    let first = words(ChangePlan.make(ensemble.view, goal(members([1, 2, 3]))))[0]
    let id = ServerID(Int64(first.suffix(1)) ?? 0)
    ensemble.broken = id
    guard
        case .serverFailed(id, .notUpToDate(.timeout(60)), _?)? = await failure(
            ensemble.reconciler(to: members([1, 2, 3])))
    else { return _ = Issue.record("the change did not fail at server \(id)") }
    #expect(ensemble.deeds == ["restart \(id)", "roll-back \(id)"])
    #expect(ensemble.isDesiredSaved && (60..<61).contains(ensemble.now))
}

@Test func `a change whose first start fails is not kept`() async {
    let ensemble = three()
    ensemble.startError = LauncherError("the port is taken")
    await #expect(throws: LauncherError.self) {
        try await ensemble.reconciler(to: members([1, 2, 3, 4])).run()
    }
    #expect(!ensemble.isDesiredSaved && ensemble.deeds.isEmpty)
}

@Test func `a refusal after the first step keeps the change`() async {
    let ensemble = three()
    ensemble.refusal = .noAuth
    guard
        case .refused(.add, .noAuth)? = await failure(
            ensemble.reconciler(to: members([1, 2, 3, 4])))
    else { return _ = Issue.record("the refusal was not reported") }
    #expect(ensemble.isDesiredSaved && ensemble.deeds == ["start-joiner 4"])
}

@Test func `a leader that may not hand over restarts last, while it leads`() async throws {
    let ensemble = three(outdated: true)
    ensemble.refusal = .noAuth
    _ = try await ensemble.reconciler(to: members([1, 2, 3])).run()
    #expect(ensemble.deeds.count == 3 && ensemble.deeds.last == "restart 3")
}

@Test func `an interruption ends a change between two steps`() async {
    let ensemble = three()
    var settings = ChangeSettings()
    settings.isInterrupted = { !ensemble.deeds.isEmpty }
    guard
        case .interrupted? = await failure(
            ensemble.reconciler(to: members([1, 2, 3, 4]), settings))
    else { return _ = Issue.record("the change went on") }
    #expect(ensemble.isDesiredSaved && ensemble.deeds == ["start-joiner 4"])
}

private func five(dead: [Int64]) -> FakeEnsemble {
    let ensemble = FakeEnsemble(
        running(members([1, 2, 3, 4, 5], version: 1), leader: 3, dead: dead))
    ensemble.dead = Set(dead.map { ServerID($0) })
    return ensemble
}

@Test func `a dead server blocks no change that a quorum can make`() async throws {
    let ensemble = five(dead: [1])
    for server in ensemble.view.servers { ensemble.view.update(server.id) { $0.isCurrent = false } }
    _ = try await ensemble.reconciler(to: members([1, 2, 3, 4, 6])).run()
    #expect(ensemble.view.committed?.members == members([1, 2, 3, 4, 6]).members)
    #expect(ensemble.view.servers.filter { !$0.isCurrent }.map(\.id) == [ServerID(1)])
    #expect(!ensemble.isDesiredSaved)
}

@Test func `a change that only had to start a server fails with that server`() async {
    let ensemble = five(dead: [1])
    #expect(await failure(ensemble.reconciler(to: members([1, 2, 3, 4, 5]))) != nil)
    #expect(!ensemble.isDesiredSaved)
}

@Test func `a server that does not run gets its new address before it starts`() async throws {
    let ensemble = FakeEnsemble(running(members([1, 2, 3]), leader: 3, dead: [1]))
    let moved = Membership(version: 0, members: [member(1, place: 51), member(2), member(3)])
    _ = try await ensemble.reconciler(to: moved).run()
    #expect(ensemble.deeds == ["change 1", "start 1"])
}

@Test(arguments: [true, false])
func `a plan with a known obstacle takes no step, and is not kept`(isOfAddress: Bool) async {
    // Server 5 could leave, but then the rest would have no quorum without server 4.
    let ensemble = five(dead: isOfAddress ? [] : [1])
    if isOfAddress { ensemble.fault = ChangePlan.Obstacle(reason: "a port is taken", advice: "") }
    guard case .blocked? = await failure(ensemble.reconciler(to: members([1, 3]))) else {
        return _ = Issue.record("the change was not refused")
    }
    #expect(ensemble.deeds.isEmpty && !ensemble.isDesiredSaved)
}

@Test func `the timeout ends a wait for servers that push each other out`() async {
    let ensemble = three()
    var turn: Int64 = 0
    ensemble.afterSleep = { view in
        turn += 1
        // Without an end, the reconciler would succeed after this.
        if turn < 10_000 { view.update(ServerID(4 + turn % 2)) { $0.isSynced = false } }
    }
    #expect(await failure(ensemble.reconciler(to: members([1, 2, 3, 4, 5]))) != nil)
    #expect(ensemble.now < 61)
}

@Test func `servers that move to their neighbours' ports go in the order that frees them`()
    async throws
{
    let ensemble = three()
    let moved = Membership(version: 0, members: [1, 2, 3].map { member($0, place: $0 + 1) })
    _ = try await ensemble.reconciler(to: moved).run()
    #expect(ensemble.deeds == ["change 3", "change 2", "change 1"])
}

@Test func `a roll lets no server of weight 0 lead`() {
    var weighted = members([1, 2, 3, 4])
    (weighted.groups, weighted.isHierarchical) = ([1: weighted.voters], true)
    weighted.weights = [ServerID(4): 0]
    var view = running(weighted, leader: 1)
    view.update(ServerID(1)) { $0.isCurrent = false }
    #expect(words(ChangePlan.make(view, goal(weighted))).first == "hand-over 3")
}

@Test func `a stopped server that only its new settings break is not left behind`() async {
    let ensemble = FakeEnsemble(running(members([1, 2, 3]), leader: 3, dead: [1]))
    ensemble.broken = ServerID(1)
    ensemble.afterRollBack = { [unowned ensemble] in
        ensemble.view = ensemble.view.after(.awaitSync(ServerID(1)))
        ensemble.view.update(ServerID(1)) { $0.isCurrent = false }
    }
    var settings = ChangeSettings()
    settings.hasEdits = true
    #expect(await failure(ensemble.reconciler(to: members([1, 2, 3]), settings)) != nil)
    #expect(ensemble.deeds == ["start 1", "roll-back 1", "restart 1", "roll-back 1"])
}

@Test func `a dead observer does not leave on its way to a vote`() {
    let view = running(members([1, 2, 3], observers: [4]), leader: 3, dead: [1, 4])
    var wanted = goal(members([1, 2, 3, 4]))
    wanted.absent = [ServerID(1), ServerID(4)]
    let plan = ChangePlan.make(view, wanted)
    #expect(plan?.obstacle != nil && plan?.entries == [])
}

@Test(arguments: [true, false])
func `a user can go on although the launcher is shut out`(triesClients: Bool) async {
    let ensemble = three(outdated: true)
    ensemble.areSettingsHarmful = true
    var settings = ChangeSettings()
    settings.triesClients = triesClients
    let failure = await failure(ensemble.reconciler(to: members([1, 2, 3]), settings))
    #expect((failure != nil) == triesClients && ensemble.shutOut.count == (triesClients ? 0 : 3))
}

@Test func `a roll waits only some seconds for clients that have ended`() async throws {
    let ensemble = three(outdated: true)
    for server in ensemble.view.servers {
        ensemble.view.update(server.id) { ($0.connections, $0.steersClients) = (100, true) }
    }
    _ = try await ensemble.reconciler(to: members([1, 2, 3])).run()
    #expect((14..<15).contains(ensemble.now))
}

@Test func `a continued change is not done while all servers drop clients`() async {
    let ensemble = three(outdated: false)
    ensemble.harmed = ensemble.view.synced
    let failure = await failure(ensemble.reconciler(to: members([1, 2, 3])))
    #expect(failure != nil && ensemble.deeds == ["roll-back 1"])
}
