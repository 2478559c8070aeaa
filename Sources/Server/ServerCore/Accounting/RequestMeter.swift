/// Measures requests one after the other, and chooses those that the accounting looks at.
///
/// Every request pays for this, so it is one reading of the processor's counter and a few additions.
struct RequestMeter {
    private let tickCount: TickCount
    /// An earlier reading and its time in monotonic milliseconds, from which the rate is measured.
    private var earlier: (ticks: UInt64, milliseconds: Int64)
    /// The length of a tick, as the last second showed it; nil in the first one.
    private var secondsPerTick: Double?
    /// The last reading.
    private var last: UInt64
    /// The bytes of the answers to the present request.
    var sent = 0
    /// The ticks and the sent bytes of the last request.
    private var ended: (ticks: Int64, sent: Int) = (0, 0)
    private var sampler: CostSampler

    init(_ tickCount: @escaping TickCount, seed: UInt64, now: Int64) {
        self.tickCount = tickCount
        let ticks = tickCount()
        earlier = (ticks, now)
        last = ticks
        sampler = CostSampler(seed: seed, now: now)
    }

    /// Begins to measure a request.
    @inline(__always)
    mutating func begin(now: Int64) {
        last = tickCount()
        sent = 0
        if now >= sampler.end {
            sampler.beginInterval(now: now)
            if now - earlier.milliseconds >= 1000 { measureRate(now: now) }
        }
    }

    /// Measures the rate of the counter anew.
    ///
    /// The counter can go on or start again while the machine sleeps, and the clock stands still then. So
    /// the past may not count for long.
    private mutating func measureRate(now: Int64) {
        secondsPerTick = measuredRate(now: now)
        earlier = (last, now)
    }

    private func measuredRate(now: Int64) -> Double {
        let ticks = Double(last &- earlier.ticks)
        return ticks > 0 ? Double(now - earlier.milliseconds) / 1000 / ticks : 0
    }

    /// Begins to measure the answer to an earlier request.
    @inline(__always)
    mutating func beginAnswer() {
        last = tickCount()
        sent = 0
    }

    /// Ends the measurement of a request, and begins that of the next one.
    ///
    /// `received`: the bytes of the request. Returns whether it is chosen. If so, the caller must call
    /// `takeChosen`.
    @inline(__always)
    mutating func isChosen(received: Int) -> Bool {
        let ticks = tickCount()
        ended = (Int64(truncatingIfNeeded: ticks &- last), sent)
        last = ticks
        sent = 0
        return sampler.isChosen(cost(received))
    }

    @inline(__always)
    private func cost(_ received: Int) -> Int64 {
        ended.ticks &+ Int64(ended.sent) &+ Int64(received)
    }

    /// Returns how many requests the chosen one stands for, and what it took.
    mutating func takeChosen(
        received: Int, now: Int64
    ) -> (weight: Double, sent: Int, seconds: Double) {
        let weight = sampler.weight(of: cost(received))
        return (weight, ended.sent, seconds(ended.ticks, now: now))
    }

    /// Returns the seconds since the last reading, and begins to measure the next request.
    mutating func takeTime(now: Int64) -> Double {
        let ticks = tickCount()
        let passed = Int64(truncatingIfNeeded: ticks &- last)
        last = ticks
        return seconds(passed, now: now)
    }

    /// Returns the seconds of a number of ticks.
    private func seconds(_ ticks: Int64, now: Int64) -> Double {
        Double(max(0, ticks)) * (secondsPerTick ?? measuredRate(now: now))
    }
}

/// Returns a number that grows evenly with time, at any rate.
package typealias TickCount = @convention(c) () -> UInt64
