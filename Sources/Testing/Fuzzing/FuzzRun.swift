import AviaryRecords
import Simulation

/// Runs one fuzz target with inputs that a seed determines.
package struct FuzzRun {
    private static let poolMax = 2000

    private let target: FuzzTarget
    private var mutator: Mutator
    private var pool: [[UInt8]]
    private var outcomes: Set<Int> = []

    /// The number of parsed inputs.
    package private(set) var count = 0

    /// Creates a run; the same seed gives the same inputs.
    package init(_ target: FuzzTarget, seed: UInt64) {
        self.target = target
        self.mutator = Mutator(random: SeededGenerator(seed: seed))
        self.pool = target.seeds
    }

    /// The number of different outcomes, which stand for different paths through the parser.
    package var outcomeCount: Int { outcomes.count }

    /// Parses the next input.
    ///
    /// `willRun` receives the input first, so that it is known after a crash.
    package mutating func step(_ willRun: ([UInt8]) -> Void = { _ in }) {
        let isSeed = count < target.seeds.count
        let base = pool[isSeed ? count : mutator.random.below(pool.count)]
        let input = isSeed ? base : mutator.mutate(base, with: pool)
        count += 1
        willRun(input)
        guard outcomes.insert(target.run(input)).inserted, !isSeed else { return }
        if pool.count < FuzzRun.poolMax {
            pool.append(input)
        } else {
            pool[target.seeds.count + mutator.random.below(pool.count - target.seeds.count)] = input
        }
    }
}
