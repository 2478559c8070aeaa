package import Quorum

/// One run of a simulation, and its result.
package struct SimulationRun: Sendable {
    /// The kinds of simulations.
    package enum Kind: String, Sendable {
        /// Peers with simplified disks, for elections and broadcast.
        case peers
        /// Such peers, with clones of voters or with disks that an earlier ensemble has left.
        case copies
        /// Such peers, while an operator rolls out an edited member list by restarts.
        case lists
        /// Complete servers with clients and files.
        case ensemble
        /// Complete servers whose members an operator changes step by step.
        case planned
        /// Complete servers with clients that use recipes, such as locks.
        case recipes
        /// Complete servers that are cut off from each other, and clients that hold locks.
        case locks
        /// The same with busy clients, while the leader and the sessions move all the time.
        case moves
        /// Complete servers, and what would be left if some of them lost their disks.
        case disasters
        /// Complete servers that also lose whole logs and snapshots.
        case files
        /// Complete servers that reboot or lose their host, and two supervisors that repair them.
        case repairs
        /// Complete servers with partial faults, whose clients must make progress.
        case sickness
        /// Complete servers whose disks an operator wipes or rolls back, also those of a majority.
        case slips
    }

    /// The result of a run.
    package struct Report: Sendable {
        /// The first failure; nil if the run was successful.
        package var failure: String?
        /// The simulated time of the run, in microseconds.
        package var elapsed: Int64
        /// The faults of the run, with their times in microseconds.
        package var faults: [(number: Int, fault: Fault, time: Int64)]
        /// The checksum of everything that the servers have done; see `RunDigest`.
        package var digest: UInt64
        /// The number of client operations.
        package var operationCount: Int
        /// How often certain events occurred, by name.
        package var counts: [String: Int]
        /// The crash points at which the power of a disk failed, and how often.
        package var powerLosses: [CrashPoint: Int] = [:]
        /// The rules of failover that have fired.
        package var rules: Set<FailoverRule> = []

        /// The part of the failure that identifies its cause.
        ///
        /// Two runs with the same signature have broken the same promise, and probably have the
        /// same cause.
        package var signature: String? {
            guard let failure, let cut = failure.firstRange(of: "us: ") else { return failure }
            let reason = failure[cut.upperBound...]
            if reason.hasPrefix("S"), let colon = reason.firstIndex(of: ":") {
                return String(reason[..<colon])
            }
            return String(reason.filter { !$0.isNumber }.prefix(24))
        }
    }

    /// The kind of the simulation.
    package var kind: Kind
    /// The seed, which decides all random choices.
    package var seed: UInt64
    /// The parts of the run that are left out.
    package var limits = RunLimits()

    /// Creates a run of a seed.
    package init(_ kind: Kind, seed: UInt64, limits: RunLimits = RunLimits()) {
        self.kind = kind
        self.seed = seed
        self.limits = limits
    }

    /// Executes the run and returns its result.
    package func report(isTraced: Bool = false) -> Report {
        switch kind {
        case .peers, .copies, .lists:
            var options = QuorumSimulation.Options()
            options.isTraced = isTraced
            options.limits = limits
            options.hasCopies = kind == .copies
            options.editsList = kind == .lists
            let simulation = QuorumSimulation(seed: seed, options: options)
            let failure = simulation.run()
            return Report(
                failure: failure, elapsed: simulation.elapsed, faults: simulation.faults,
                digest: simulation.digest, operationCount: simulation.operationCount,
                counts: simulation.counts)
        case .ensemble, .planned, .recipes, .locks, .moves, .disasters, .files, .repairs, .sickness,
            .slips:
            let simulation = EnsembleSimulation(
                seed: seed, limits: limits, isTraced: isTraced,
                operator: kind == .planned
                    ? PlannedChange(seed: seed)
                    : kind == .repairs ? SupervisedRepairs(seed: seed) : nil,
                guestCount: kind == .recipes ? 4 : 0, hasDisasters: kind == .disasters,
                losesFiles: kind == .files || kind == .slips,
                hasLockHolders: kind == .locks || kind == .moves,
                movesLeader: kind == .moves, isSick: kind == .sickness, hasSlips: kind == .slips)
            let failure = simulation.run()
            return Report(
                failure: failure, elapsed: simulation.elapsed, faults: simulation.faults,
                digest: simulation.digest, operationCount: simulation.operationCount,
                counts: simulation.counts, powerLosses: simulation.powerLosses,
                rules: Set(simulation.trial.counts.keys))
        }
    }
}
