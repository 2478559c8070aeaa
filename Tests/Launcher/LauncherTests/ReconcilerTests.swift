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
