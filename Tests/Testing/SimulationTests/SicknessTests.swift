import AviaryMutants
import Simulation
import Testing

// Partial faults, during which the clients of healthy servers must make progress.

@Test(arguments: Part.of(UInt64(1)...60, few: 4))
func `one sick server costs the other clients nothing`(seed: UInt64) {
    #expect(SimulationRun(.sickness, seed: seed).report().failure == nil)
}

@Test(arguments: [9179, 9299] as [UInt64])
func `a server that has not noticed an outage replaces its stuck link too`(seed: UInt64) {
    #expect(SimulationRun(.sickness, seed: seed).report().failure == nil)
}

@Test(arguments: [.formerLeaderReloads] as [Mutant])
func `the simulator detects a deliberate bug beside a sick server`(mutant: Mutant) {
    Mutant.$current.withValue(mutant) {
        #expect((1...100).contains { SimulationRun(.sickness, seed: $0).report().failure != nil })
    }
}
