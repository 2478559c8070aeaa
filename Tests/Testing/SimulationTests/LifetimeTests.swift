import Testing

@testable import Simulation

// One process executes thousands of runs, so each must free all of its memory.

private final class Remains {
    weak var simulation: EnsembleSimulation?
    private struct Rest {
        weak var server: SimulatedServer?
        weak var fileSystem: SimulatedFileSystem?
    }
    private var rests: [Rest] = []

    /// Runs a simulation and keeps weak references to its parts.
    init(_ run: EnsembleSimulation) {
        simulation = run
        _ = run.run()
        rests = run.servers.map { Rest(server: $0, fileSystem: $0.fileSystem) }
    }

    var isEmpty: Bool {
        simulation == nil && rests.allSatisfy { $0.server == nil && $0.fileSystem == nil }
    }
}

@Test(arguments: 1...4 as ClosedRange<UInt64>)
func `a run of whole servers frees its memory`(seed: UInt64) {
    let remains = Remains(EnsembleSimulation(seed: seed, chaosTime: 1_000_000))
    #expect(remains.isEmpty)
}

@Test func `a planned change frees its memory`() {
    let remains = Remains(EnsembleSimulation(seed: 1, operator: PlannedChange(seed: 1)))
    #expect(remains.isEmpty)
}

@Test func `a run of peers frees its memory`() {
    weak var simulation: QuorumSimulation?
    do {
        let run = QuorumSimulation(seed: 1)
        _ = run.run()
        simulation = run
    }
    #expect(simulation == nil)
}
