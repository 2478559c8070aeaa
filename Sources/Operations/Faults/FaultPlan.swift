internal import AviaryRecords

/// Chooses which servers fail, how, and for how long.
///
/// The same seed gives the same faults in the same order. At most a minority fails at the same time.
package struct FaultPlan: Sendable {
    /// The ways in which a server can fail.
    package enum Kind: String, CaseIterable, Sendable {
        /// The process is killed, and started again later.
        case kill
        /// The process does nothing for some time, as on a machine that has stalled.
        case pause
        /// No other server can reach this one, nor it them. Its clients still can.
        case part
    }

    /// A server, and how it fails.
    package struct Fault: Equatable, Sendable {
        package var server: Int
        package var kind: Kind
    }

    /// Faults that begin and end together.
    package struct Round: Equatable, Sendable {
        /// How long all servers work before the faults, in milliseconds.
        package var rest: Int
        /// The faults, in their order.
        package var faults: [Fault]
        /// How long they last, in milliseconds.
        package var length: Int
    }

    private static let restMax = 1000
    private static let lengthMax = 2000

    private let servers: [Int]
    private let countMax: Int
    private let kinds: [Kind]
    private var generator: SeededGenerator

    /// The faults of a seed for these servers, of which `countMax` can fail at the same time.
    package init(seed: UInt64, servers: [Int], countMax: Int, kinds: [Kind] = Kind.allCases) {
        self.servers = servers.sorted()
        self.countMax = countMax
        self.kinds = kinds
        self.generator = SeededGenerator(seed: seed)
    }

    /// Returns the next round.
    package mutating func next() -> Round {
        let count = 1 + generator.below(countMax)
        let failing = servers.shuffled(using: &generator).prefix(count)
        return Round(
            rest: generator.below(FaultPlan.restMax),
            faults: failing.map { Fault(server: $0, kind: kinds[generator.below(kinds.count)]) },
            length: 100 + generator.below(FaultPlan.lengthMax))
    }
}
