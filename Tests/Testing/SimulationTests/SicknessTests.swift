import AviaryMutants
import Quorum
import Simulation
import Testing

// Partial faults, during which the clients of healthy servers must make progress.

@Test(arguments: Part.of(UInt64(1)...60, few: 4))
func `one sick server costs the other clients nothing`(seed: UInt64) {
    #expect(SimulationRun(.sickness, seed: seed).report().failure == nil)
}

@Test(
    arguments: Part.of(
        [
            .failedLeaderSitsOut, .slowLeader, .unreachableLeader, .leaderWithoutDisk,
            .slowDiskHandOver, .unheardFollower, .leaderRedialed,
        ] as [FailoverRule], few: 0))
func `clients feel the absence of a rule`(rule: FailoverRule) {
    var limits = RunLimits()
    limits.absentRules = [rule]
    #expect(
        (1...400).contains {
            SimulationRun(.sickness, seed: $0, limits: limits).report().failure != nil
        })
}

@Test(arguments: [.formerLeaderReloads] as [Mutant])
func `the simulator detects a deliberate bug beside a sick server`(mutant: Mutant) {
    Mutant.$current.withValue(mutant) {
        #expect((1...100).contains { SimulationRun(.sickness, seed: $0).report().failure != nil })
    }
}
