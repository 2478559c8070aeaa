/// Shortens a failing run: it leaves out everything that the failure does not need.
///
/// Each attempt is a complete run with fewer parts. If it breaks the same promise, the next attempt
/// starts from it. The search ends when no part can be left out, or after a number of attempts.
package struct Shrinker {
    private let run: SimulationRun
    private let signature: String
    private var attemptsLeft: Int
    /// The limits of the shortest failing run so far.
    package private(set) var limits: RunLimits
    /// The result of the shortest failing run.
    package private(set) var report: SimulationRun.Report

    /// Starts with a failing run; returns nil if the run does not fail.
    package init?(_ run: SimulationRun, attempts: Int = 400) {
        let report = run.report()
        guard let signature = report.signature else { return nil }
        self.run = run
        self.signature = signature
        self.report = report
        self.limits = run.limits
        self.attemptsLeft = attempts
    }

    /// Shortens the run as far as possible.
    package mutating func shrink() {
        while attemptsLeft > 0 {
            let before = limits
            dropSuddenDeaths()
            shortenTime()
            dropFaults()
            shortenWork()
            if limits == before { return }
        }
    }

    /// Tries limits, and keeps them if the run still fails in the same way.
    private mutating func succeeds(_ change: (inout RunLimits) -> Void) -> Bool {
        var shorter = limits
        change(&shorter)
        guard attemptsLeft > 0, shorter != limits else { return false }
        attemptsLeft -= 1
        var run = run
        run.limits = shorter
        let report = run.report()
        guard report.signature == signature else { return false }
        limits = shorter
        self.report = report
        return true
    }

    private mutating func dropSuddenDeaths() {
        if limits.hasSuddenDeaths { _ = succeeds { $0.hasSuddenDeaths = false } }
    }

    private mutating func shortenTime() {
        let longest = limits.chaosTime ?? report.elapsed
        var divisor: Int64 = 2
        while divisor <= 16 {
            let time = longest - longest / divisor
            if succeeds({ $0.chaosTime = time }) { return shortenTime() }
            divisor *= 2
        }
    }

    private mutating func shortenWork() {
        let most = limits.operationCountMax ?? report.operationCount
        var divisor = 2
        while divisor <= 16 {
            let count = most - max(1, most / divisor)
            if count >= 0, succeeds({ $0.operationCountMax = count }) { return shortenWork() }
            divisor *= 2
        }
    }

    /// Leaves out faults: first all of them, then halves, then smaller groups, and last single
    /// faults.
    private mutating func dropFaults() {
        var size = report.faults.count
        while size > 0 {
            let numbers = report.faults.map(\.number)
            var isShorter = false
            for start in stride(from: 0, to: numbers.count, by: size) {
                let piece = numbers[start..<min(start + size, numbers.count)]
                if succeeds({ $0.omittedFaults.formUnion(piece) }) { isShorter = true }
            }
            if !isShorter || size == 1 { size /= 2 }
            size = min(size, report.faults.count)
        }
    }
}
