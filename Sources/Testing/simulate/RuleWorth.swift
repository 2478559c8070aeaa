import Quorum
import Simulation
import SystemCalls

/// Shows what clients would feel without each rule of failover.
///
/// It repeats those runs of `--sickness` in which a rule has fired, with that rule switched off.
struct RuleWorth {
    private static let runsPerRule = 30

    let first: UInt64
    let seedCount: UInt64

    func run() {
        let usual = (first..<first + seedCount).map {
            ($0, SimulationRun(.sickness, seed: $0).report())
        }
        print(
            "| without | runs | broken promises | longer waits | shorter waits | more disconnects | fewer disconnects |"
        )
        print("|---|---|---|---|---|---|---|")
        for rule in FailoverRule.allCases {
            var limits = RunLimits()
            limits.absentRules = [rule]
            let pairs = usual.filter { $1.rules.contains(rule) && $1.failure == nil }.prefix(
                Self.runsPerRule
            )
            .map {
                (with: $1, without: SimulationRun(.sickness, seed: $0, limits: limits).report())
            }
            let whole = pairs.filter { $0.without.failure == nil }
            func changes(of name: String, over noise: Int) -> [Int] {
                let all = whole.map { ($0.without.counts[name] ?? 0) - ($0.with.counts[name] ?? 0) }
                return [all.count { $0 > noise }, all.count { $0 < -noise }]
            }
            let cells =
                [pairs.count, pairs.count - whole.count] + changes(of: "waited ms", over: 300)
                + changes(of: "disconnects", over: 0)
            print("| `\(rule)` | \(cells.map(\.description).joined(separator: " | ")) |")
            OwnProcess.flushOutput()
        }
    }
}
