/// A monotonic clock that runs slightly too fast or too slow.
struct SkewedClock {
    /// How many milliseconds the clock counts in a second; 1000 is exact.
    var rate: Int64 = 1000

    /// Returns the time that the clock shows, in milliseconds.
    func milliseconds(at now: Int64) -> Int64 { now * rate / 1_000_000 }

    /// Returns the time in microseconds at which the clock will show `milliseconds`.
    func time(of milliseconds: Int64) -> Int64 {
        (milliseconds * 1_000_000 + rate - 1) / rate
    }
}
