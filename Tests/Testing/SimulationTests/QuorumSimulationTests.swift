import Simulation
import Testing

@Test(arguments: Part.of(1...150 as ClosedRange<UInt64>, few: 30))
func `peers keep their promises despite all faults, and recover`(seed: UInt64) {
    let failure = QuorumSimulation(seed: seed).run()
    #expect(failure == nil)
}

@Test(.enabled(if: Part.has(2)))
func `learners that are far behind catch up from the log on disk`() {
    var counts: [String: Int] = [:]
    for seed in 1000...1024 as ClosedRange<UInt64> {
        let simulation = QuorumSimulation(seed: seed)
        #expect(simulation.run() == nil)
        counts.merge(simulation.counts) { $0 + $1 }
    }
    #expect(counts["log read to its end", default: 0] > 20)
    #expect(counts["log read in part", default: 0] > 20)
    #expect(counts["log not read", default: 0] > 5)
}

@Test(arguments: Part.of(1...100 as ClosedRange<UInt64>, few: 5))
func `leaders that take their epochs from different clocks keep all promises`(seed: UInt64) {
    var options = QuorumSimulation.Options()
    options.isRestored = true
    let simulation = QuorumSimulation(seed: seed, options: options)
    #expect(simulation.run() == nil)
    #expect(simulation.latestEpoch > 30_000_000)
}

@Test(arguments: Part.of(1...700 as ClosedRange<UInt64>, few: 20))
func `clones and leftovers stay outside, and the ensemble works`(seed: UInt64) {
    #expect(SimulationRun(.copies, seed: seed).report().failure == nil)
}

@Test(arguments: Part.of(1...700 as ClosedRange<UInt64>, few: 10))
func `a roll of an edited member list ends, with one leader and all writes`(seed: UInt64) {
    let report = SimulationRun(.lists, seed: seed).report()
    #expect(report.failure == nil)
    #expect(report.counts["acknowledged", default: 0] > 0)
}

@Test(arguments: Part.of(1...700 as ClosedRange<UInt64>, few: 20))
func `former and recovered servers stay apart, and a recovered majority works`(seed: UInt64) {
    var options = QuorumSimulation.Options()
    options.isRecovered = true
    #expect(QuorumSimulation(seed: seed, options: options).run() == nil)
}
