import AviaryJute
import AviaryRecords
import Testing

@testable import ServerCore

struct CostSamplerTests {
    /// Sends events through a sampler: a few that cost much, and many that cost little.
    ///
    /// Returns the estimates, each divided by the truth, and how many events were chosen.
    private func estimate(
        seed: UInt64, events: Int, perMillisecond: Int
    ) -> (count: Double, cost: Double, largeCount: Double, choices: Int) {
        var sampler = CostSampler(seed: seed, now: 0)
        var random = SeededGenerator(seed: ~seed)
        var truth = (count: 0.0, cost: 0.0, large: 0.0), found = truth
        var choices = 0
        for number in 0..<events {
            let now = Int64(number / perMillisecond)
            if now >= sampler.end { sampler.beginInterval(now: now) }
            let isLarge = random.chance(1, in: 500)
            let cost = Int64(isLarge ? 2_000_000 : 500 + random.below(3000))
            truth = (
                truth.count + 1, truth.cost + Double(cost), truth.large + (isLarge ? 1 : 0)
            )
            guard sampler.isChosen(cost) else { continue }
            let weight = sampler.weight(of: cost)
            choices += 1
            found = (
                found.count + weight, found.cost + weight * Double(cost),
                found.large + (isLarge ? weight : 0)
            )
        }
        return (
            found.count / truth.count, found.cost / truth.cost, found.large / truth.large, choices
        )
    }

    @Test func `the estimates are right on average`() {
        let runs = (1...200).map { estimate(seed: $0, events: 10_000, perMillisecond: 20) }
        let count = runs.reduce(0) { $0 + $1.count } / Double(runs.count)
        let cost = runs.reduce(0) { $0 + $1.cost } / Double(runs.count)
        #expect((0.99...1.01).contains(count), "\(count)")
        #expect((0.99...1.01).contains(cost), "\(cost)")
    }

    @Test func `an event that costs much is counted exactly`() {
        let run = estimate(seed: 1, events: 200_000, perMillisecond: 20)
        #expect(run.largeCount == 1)
    }

    @Test func `few events are all counted, and many cost little work`() {
        let few = estimate(seed: 1, events: 5000, perMillisecond: 1)
        #expect(few.choices > 200)
        // Half a million events in a second: a thousand of them are enough.
        let many = estimate(seed: 1, events: 1_000_000, perMillisecond: 500)
        #expect(many.choices < 10_000)
        // A burst after an hour of silence finds a sampler that chooses everything.
        var sampler = CostSampler(seed: 1, now: 0)
        sampler.beginInterval(now: 3_600_000)
        let choices = (0..<100_000).count { _ in
            guard sampler.isChosen(1000) else { return false }
            _ = sampler.weight(of: 1000)
            return true
        }
        #expect(choices < 3000)
    }

    @Test func `events without cost do no harm`() {
        var sampler = CostSampler(seed: 1, now: 0)
        for cost in [0, 0, -5, Int64.min / 4, 0] as [Int64] where sampler.isChosen(cost) {
            _ = sampler.weight(of: cost)
        }
        sampler.beginInterval(now: 100)
        let isChosen = sampler.isChosen(10)
        #expect(isChosen)
    }
}

/// A counter of the processor, which a test sets.
private nonisolated(unsafe) var ticks: UInt64 = 0

struct RequestMeterTests {
    @Test func `a machine that has slept does not change the time of requests for long`() {
        unsafe ticks = 5000
        var meter = RequestMeter({ unsafe ticks }, seed: 1, now: 0)
        /// Lets a request take 1 ms, at the time `now`.
        func seconds(now: Int64) -> Double {
            meter.begin(now: now)
            unsafe ticks += 1000
            return meter.takeTime(now: now + 1)
        }
        unsafe ticks += 2_000_000
        #expect(abs(seconds(now: 2000) - 0.001) < 0.0001)
        // Eight hours of sleep, in which the clock stands still and the counter goes on.
        unsafe ticks += 8 * 3_600_000_000
        _ = seconds(now: 2001)
        for now in [3500, 5000] as [Int64] {
            unsafe ticks += 1_499_000
            _ = seconds(now: now)
        }
        #expect(abs(seconds(now: 5001) - 0.001) < 0.0001)
    }
}

struct HeavyHittersTests {
    private func path(_ number: Int) -> UsageSubject { .path(Path("/\(number)")) }

    private func oneRequest() -> Usage {
        var usage = Usage()
        usage[.requests] = 1
        return usage
    }

    @Test func `a heavy user stands out among ten thousand, in a bounded table`() {
        var table = HeavyHitters()
        var random = SeededGenerator(seed: 1)
        for _ in 0..<50_000 {
            let number = random.chance(1, in: 20) ? 0 : 1 + random.below(10_000)
            table.add(oneRequest(), weight: 1, to: path(number), with: .kind(.getData))
        }
        #expect(table.rows.count == HeavyHitters.rowCountMax)
        let heaviest = table.rows.max { $0.usage[.requests] < $1.usage[.requests] }
        #expect(heaviest?.subject == path(0))
        // What is counted is never too much: one of twenty.
        #expect((2000...2700).contains(heaviest?.usage[.requests] ?? 0))
    }

    @Test func `the partner with most of the weight wins`() {
        var table = HeavyHitters()
        for number in 0..<99 {
            let partner = number % 5 < 3 ? UsageSubject.kind(.setData) : path(number)
            table.add(oneRequest(), weight: 1, to: path(0), with: partner)
        }
        #expect(table.rows[0].partner == .kind(.setData))
    }

    @Test func `none of many equal partners is named`() {
        var table = HeavyHitters()
        for number in 0..<240 {
            table.add(oneRequest(), weight: 1, to: path(0), with: path(number * 7 % 12))
            let request = UsageSubject.request(.getData, Path("/\(number * 7 % 12)"))
            table.add(oneRequest(), weight: 1, to: path(1), with: request)
        }
        #expect(table.rows[0].partner == nil)
        #expect(table.rows[1].partner == .request(.getData, nil))
    }

    @Test func `old use fades, and leaves room`() {
        var table = HeavyHitters()
        table.add(oneRequest(), weight: 1, to: path(1), with: .kind(.getData))
        table.age(by: 0.5)
        #expect(table.rows[0].usage[.requests] == 0.5)
        for _ in 0..<20 { table.age(by: 0.5) }
        #expect(table.rows.isEmpty)
    }
}

struct UsageReportTests {
    private func usage(_ amounts: [UsageFigure: Double]) -> Usage {
        var usage = Usage()
        for (figure, amount) in amounts { usage[figure] = amount }
        return usage
    }

    @Test func `the share that matters most decides the order`() {
        let report = UsageReport(
            [
                UsageReport.Row(key: "reads", partner: nil, usage: usage([.requests: 600])),
                UsageReport.Row(key: "lists", partner: nil, usage: usage([.sent: 9e8])),
                // The only new session is all of them, but one session is nothing.
                UsageReport.Row(key: "connects", partner: nil, usage: usage([.sessions: 1])),
            ], total: usage([.requests: 1000, .sent: 1e9, .sessions: 1]))
        #expect(report.rows.map(\.key) == ["lists", "reads", "connects"])
        #expect(report.rows.map(\.shareOf) == [.sent, .requests, .sessions])
        #expect(report.rows.map(\.share) == [0.9, 0.6, 1])
        #expect(report.rows.map(\.weight) == [0.9, 0.6, 0.2])
    }

    @Test func `few cheap requests stand below many bytes, whatever their share is`() {
        let lists = (1...8).map {
            UsageReport.Row(
                key: "lists \($0)", partner: nil, usage: usage([.requests: 7, .sent: 1.1e7]))
        }
        let polls = UsageReport.Row(key: "polls", partner: nil, usage: usage([.requests: 76]))
        let report = UsageReport([polls] + lists, total: usage([.requests: 132, .sent: 8.8e7]))
        #expect(report.rows.last?.key == "polls")
        #expect(report.rows.last?.shareOf == .requests)
    }

    @Test func `the parts of several servers are added up, except what is hidden`() {
        func part(_ rows: [(String?, String, Double)]) -> UsageReport {
            UsageReport(
                rows.map {
                    UsageReport.Row(key: $0.0, partner: $0.1, usage: usage([.requests: $0.2]))
                }, total: usage([.requests: 1000]))
        }
        let sum = UsageReport(sumOf: [
            part([("a", "x", 100), ("b", "y", 300), (nil, "z", 50)]),
            part([("a", "w", 400), (nil, "z", 50)]),
        ])
        #expect(sum.total[.requests] == 2000)
        #expect(sum.rows.map(\.key) == ["a", "b", nil, nil])
        #expect(sum.rows.first?.usage[.requests] == 500)
        #expect(sum.rows.first?.partner == "w")
        // Each server has its own clients, and none of them is the main one of the ensemble.
        let spread = UsageReport(sumOf: ["x", "y", "z"].map { part([("a", $0, 100)]) }).rows
        #expect(spread.map(\.key) == ["a"] && spread[0].partner == nil)
    }
}
