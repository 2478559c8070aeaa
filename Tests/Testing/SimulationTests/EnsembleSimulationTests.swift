import Simulation
import Testing

@Test(arguments: Part.of(1...30 as ClosedRange<UInt64>, few: 5))
func `whole servers keep their promises to clients despite all faults`(seed: UInt64) {
    let failure = EnsembleSimulation(seed: seed).run()
    #expect(failure == nil)
}

@Test(.enabled(if: Part.has(0)))
func `whole servers that are far behind catch up from the log on disk`() {
    // A run has about two such cases, some runs have none.
    let wanted = ["log read to its end", "log read in part"]
    var counts: [String: Int] = [:]
    for seed in 1000...1019 as ClosedRange<UInt64> {
        let simulation = EnsembleSimulation(seed: seed)
        #expect(simulation.run() == nil)
        counts.merge(simulation.counts) { $0 + $1 }
        if wanted.allSatisfy({ counts[$0, default: 0] > 5 }) { break }
    }
    for name in wanted { #expect(counts[name, default: 0] > 5, "\(name)") }
}

@Test(.enabled(if: Part.has(1)))
func `members join and leave in many runs`() {
    var counts: [String: Int] = [:]
    for seed in 2000...2011 as ClosedRange<UInt64> {
        let simulation = EnsembleSimulation(seed: seed)
        #expect(simulation.run() == nil)
        counts.merge(simulation.counts) { $0 + $1 }
    }
    #expect(counts["reconfig 0", default: 0] > 20)
}

@Test(.enabled(if: Part.has(1)))
func `voters leave a silent leader early, and only such a leader`() {
    // A run fails if the leader was there.
    var count = 0
    for seed in 2100...2130 as ClosedRange<UInt64> where count < 3 {
        let simulation = EnsembleSimulation(seed: seed)
        #expect(simulation.run() == nil)
        count += simulation.counts["silent leader replaced", default: 0]
    }
    #expect(count >= 3)
}

/// Uses the ids 0, 1 and from 300 on, and member lines with TLS ports.
@Test(arguments: Part.of(3000...3005 as ClosedRange<UInt64>, few: 1))
func `servers with the id 0 or ids above 255 keep all promises`(seed: UInt64) {
    #expect(EnsembleSimulation(seed: seed, naming: .wide).run() == nil)
}

@Test(.enabled(if: Part.has(0)))
func `clients keep their guarantees with tiny turns and extended writes`() {
    let simulation = EnsembleSimulation(seed: 19)
    #expect(simulation.run() == nil)
    for name in ["client delayed", "extended write"] {
        #expect(simulation.counts[name, default: 0] > 0, "\(name)")
    }
}
