import Quorum
import Simulation
import SystemCalls

/// Runs many seeds on all cores, for a time or up to a number of seeds.
///
/// Each job is a process with one thread. A seed that crashes its process is therefore one more
/// failure, and the program can be built for a single thread (see the Makefile).
struct Campaign {
    var kinds: [SimulationRun.Kind]
    var first: UInt64
    /// The number of seeds; nil to run as many as fit into the time.
    var seedCount: UInt64?
    var seconds: Int64
    var jobs: Int
    var limits = RunLimits()

    /// In so many runs of `--sickness`, each rule of failover must fire.
    private static let seedsForAllRules = 1000

    static var coreCount: Int { OwnMachine.coreCount }

    /// Runs the seeds; returns true if none has failed.
    ///
    /// With `jobs` jobs, each job runs every `jobs`-th seed.
    func run() -> Bool {
        let clock = ContinuousClock()
        let start = clock.now
        var passed: Double { (clock.now - start) / .seconds(1) }
        var (seeds, failures, microseconds) = (0, 0, 0 as Int64)
        var fired: [FailoverRule: Int] = [:]
        var nextNews = 60.0
        var running = (0..<jobs).map { begin(job: $0, at: first + UInt64($0), passed) }
        while !running.isEmpty {
            for job in CampaignJob.whoSpeak(of: running) {
                for word in job.hear() {
                    switch word {
                    case .began(let kind, _): seeds += kind == kinds.first ? 1 : 0
                    case .failed(let reason):
                        tell(reason)
                        failures += 1
                    case .ended(let elapsed): microseconds += elapsed
                    case .fired(let rule): fired[rule, default: 0] += 1
                    }
                }
                guard let ending = job.ending else { continue }
                running.removeAll { $0 === job }
                guard ending != 0 else { continue }
                failures += 1
                guard let last = job.last else {
                    tell("job \(job.number) exited with code \(ending) before its first seed")
                    continue
                }
                tell("\(last.kind) seed \(last.seed): the process exited with code \(ending)")
                running.append(begin(job: job.number, at: last.seed + UInt64(jobs), passed))
            }
            if passed >= nextNews {
                tell("\(seeds) seeds in \(Int(passed)) s, \(failures) failures")
                nextNews = passed + 60
            }
        }
        if let seedCount, seeds != seedCount {
            tell("\(seeds) of \(seedCount) seeds were run")
            failures += 1
        }
        if kinds.contains(.sickness) { failures += report(fired, in: seeds) }
        let hours = Double(microseconds) / 3_600_000_000
        tell(
            "\(seeds) seeds from \(first) in \(Int(passed)) s with \(jobs) jobs,"
                + " \(failures) failures; \(tenths(hours)) simulated hours,"
                + " \(tenths(hours * 3600 / passed)) per hour")
        return failures == 0
    }

    /// Prints in how many runs each rule has fired, and returns the number of those that are overdue.
    private func report(_ fired: [FailoverRule: Int], in seeds: Int) -> Int {
        let rules = FailoverRule.allCases.filter { !limits.absentRules.contains($0) }
        tell(
            "runs with each rule: "
                + rules.map { "\($0) \(fired[$0] ?? 0)" }.joined(separator: ", "))
        let idle = rules.filter { fired[$0] == nil && seeds >= Campaign.seedsForAllRules }
        for rule in idle { tell("the rule \(rule) has never fired") }
        return idle.count
    }

    /// Prints a line at once, also if the output is a file.
    private func tell(_ line: String) {
        print(line)
        OwnProcess.flushOutput()
    }

    /// Starts a job at a seed.
    private func begin(job: Int, at seed: UInt64, _ passed: Double) -> CampaignJob {
        var words = kinds.map { "--\($0)" } + ["--step", "\(jobs)", "--first", "\(seed)"]
        words += ["--limits", limits.description]
        if let seedCount {
            // The number of seeds that remain for this job.
            let end = first + seedCount
            let count = seed < end ? (end - seed + UInt64(jobs) - 1) / UInt64(jobs) : 0
            words += ["--seeds", "\(count)"]
        } else {
            words += ["--seconds", "\(max(0, seconds - Int64(passed)))"]
        }
        return CampaignJob(job, words)
    }

    private func tenths(_ number: Double) -> String {
        let tenths = Int(number * 10)
        return "\(tenths / 10).\(tenths % 10)"
    }
}

extension Campaign {
    /// Prints a checksum of each run, to compare the behaviour of two versions of the code.
    func printDigests() {
        for seed in first..<first + (seedCount ?? 100) {
            for kind in kinds {
                let digest = SimulationRun(kind, seed: seed, limits: limits).report().digest
                print("\(kind) \(seed) \(String(digest, radix: 16))")
            }
            OwnProcess.flushOutput()
        }
    }
}
