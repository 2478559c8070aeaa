import Simulation
import Testing

// Checks every operation that changes logs, snapshots, epoch files or membership files: the power
// fails there in some run, and the servers recover.

/// Crash points that few runs reach, with seeds from `simulate --power-losses --first 5000 --seeds 1000`.
private let rare: [CrashPoint: UInt64] = [
    CrashPoint(.remove, .snapshot, .starting): 5226,
    CrashPoint(.truncate, .log, .recovering): 5018,
    CrashPoint(.sync, .log, .recovering): 5018,
    CrashPoint(.remove, .log, .recovering): 5159,
    CrashPoint(.remove, .log, .saving): 5026,
    CrashPoint(.remove, .snapshot, .snapshotting): 5002,
    CrashPoint(.truncate, .log, .truncating): 5066,
    CrashPoint(.sync, .log, .truncating): 5066,
    CrashPoint(.remove, .log, .truncating): 5080,
    CrashPoint(.remove, .snapshot, .truncating): 5066,
    CrashPoint(.syncDirectory, .other, .truncating): 5066,
]

@Test(.enabled(if: Part.has(3)))
func `a power loss at every place that changes a disk breaks no promise`() {
    var losses: [CrashPoint: Int] = [:]
    var changes: Set<CrashPoint> = []
    func run(_ seed: UInt64, _ point: CrashPoint) {
        let simulation = point.simulation(seed: seed)
        simulation.noteChanges()
        #expect(simulation.run() == nil)
        losses.merge(simulation.powerLosses) { $0 + $1 }
        changes.formUnion(simulation.changes)
    }
    for (point, seed) in rare { run(seed, point) }
    for point in CrashPoint.places {
        for seed in 5000..<5020 as Range<UInt64> where losses[point] == nil { run(seed, point) }
    }
    for point in CrashPoint.places { #expect(losses[point, default: 0] > 0, "\(point)") }
    #expect(changes.subtracting(CrashPoint.places) == [], "unlisted places change a disk")
}
