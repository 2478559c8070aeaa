import AviaryMutants
import Simulation
import Testing

// Servers that are cut off from each other, and clients that hold locks.

@Test func `no server shows a lock as free while its holder trusts it`() {
    let reports = (1...12).map { SimulationRun(.locks, seed: $0).report() }
    #expect(reports.compactMap(\.failure) == [])
    for event in ["cut off", "lock taken", "lock kept", "lock lost"] {
        #expect(reports.contains { $0.counts[event] != nil }, "\(event)")
    }
}

@Test(arguments: [.leaseMissing, .leaseWithoutMajority, .lateAnswersSent] as [Mutant])
func `the simulator detects two holders of a lock`(mutant: Mutant) {
    let isNoticed = Mutant.$current.withValue(mutant) {
        (1...100).contains { SimulationRun(.locks, seed: $0).report().signature == "S21" }
    }
    #expect(isNoticed)
}
