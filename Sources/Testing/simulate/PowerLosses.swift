import Simulation
import SystemCalls

/// Finds the first seed with a power loss at each crash point.
///
/// The tests list these seeds for rare crash points. Each change of the simulated faults changes
/// them.
struct PowerLosses {
    let first: UInt64
    let seedCount: UInt64

    /// Prints a line for each crash point; returns true if all of them were reached without a
    /// failure.
    func run() -> Bool {
        var isWell = true
        for point in CrashPoint.places {
            let seed = (first..<first + seedCount).first { seed in
                let simulation = point.simulation(seed: seed)
                if let failure = simulation.run() {
                    print("\(point): \(failure)")
                    isWell = false
                }
                return simulation.powerLosses[point, default: 0] > 0
            }
            print("\(point): \(seed.map { "\($0)" } ?? "never")")
            OwnProcess.flushOutput()
            if seed == nil { isWell = false }
        }
        return isWell
    }
}
