import AviaryMutants
import Simulation
import Testing

// Checks that the simulator detects a few deliberate bugs. `make test-all` tries all of them, with
// Tests/mutants.py.

private func isNoticed(_ mutant: Mutant, _ run: (_ seed: UInt64) -> String?) -> Bool {
    Mutant.$current.withValue(mutant) { (1...100).contains { run($0) != nil } }
}

@Test(
    arguments: [.epochsIgnored, .emptyServerVotes, .promiseForgotten, .epochForgotten] as [Mutant])
func `the simulator detects a deliberate bug in peers`(mutant: Mutant) {
    #expect(isNoticed(mutant) { QuorumSimulation(seed: $0).run() })
    #expect(Mutant.current == nil)
}

@Test func `the simulator detects that a client expires although it pings`() {
    #expect(isNoticed(.waitingPingsIgnored) { EnsembleSimulation(seed: $0).run() })
}

@Test(arguments: [.cloneJoins, .cloneReplacesAbsent, .leftoverJoins] as [Mutant])
func `the simulator detects a copy that joins`(mutant: Mutant) {
    #expect(isNoticed(mutant) { SimulationRun(.copies, seed: $0).report().failure })
}

@Test(arguments: [.otherListNotFollowed, .removedServersAwaited] as [Mutant])
func `the simulator detects a roll of a member list that never ends`(mutant: Mutant) {
    #expect(isNoticed(mutant) { SimulationRun(.lists, seed: $0).report().failure })
}

@Test func `the simulator detects a deliberate bug in recipes`() {
    #expect(isNoticed(.trustUnlimited) { SimulationRun(.recipes, seed: $0).report().failure })
}

@Test(arguments: [.changeByOldQuorum, .changeByNewQuorum, .snapshotSurvivesTruncation] as [Mutant])
func `the simulator detects a deliberate bug in whole servers`(mutant: Mutant) {
    #expect(isNoticed(mutant) { EnsembleSimulation(seed: $0).run() })
}

@Test(arguments: [.pageCacheTrusted, .unsyncedNamesTrusted, .failedListingIsEmpty] as [Mutant])
func `the simulator detects a start that overlooks an error of the disk`(mutant: Mutant) {
    #expect(isNoticed(mutant) { EnsembleSimulation(seed: $0).run() })
}

@Test(arguments: [.cutEndDeleted, .otherTreeTakenSilently, .passedCommitsCut] as [Mutant])
func `the simulator detects a server that loses the last copy`(mutant: Mutant) {
    #expect(isNoticed(mutant) { SimulationRun(.slips, seed: $0).report().failure })
}
