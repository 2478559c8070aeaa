/// The time of a recipe: milliseconds since the recipe began.
///
/// The clock also counts while the machine sleeps. A client that wakes up must notice that its
/// session may have expired.
struct RecipeClock: Sendable {
    private let start = ContinuousClock.now

    /// The current time.
    var now: Int64 { start.duration(to: .now).milliseconds }

    /// Returns the moment of a time of the recipe.
    func instant(at milliseconds: Int64) -> ContinuousClock.Instant {
        start.advanced(by: .milliseconds(milliseconds))
    }
}

extension Duration {
    /// The duration in whole milliseconds, rounded down.
    var milliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds.multipliedReportingOverflow(by: 1000).overflow
            ? .max / 4 : min(seconds * 1000 + attoseconds / 1_000_000_000_000_000, .max / 4)
    }
}
