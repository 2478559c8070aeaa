import ArgumentParser
import Formats

/// The value of an option that takes a duration: `10s`, `1m30s`, `7d`, or a number of seconds.
struct TimeSpan: ExpressibleByArgument, Equatable {
    let duration: Duration

    init?(argument: String) {
        guard let count = DurationText.milliseconds(argument, bareUnit: 1000) else { return nil }
        duration = .milliseconds(count)
    }

    /// Reads the value of an option as a number of seconds.
    @Sendable static func seconds(_ text: String) throws -> Double {
        guard let span = TimeSpan(argument: text) else {
            throw ValidationError(
                "it is a duration such as 90s or 1m30s, or a number of seconds, not \(text)")
        }
        return span.duration / .seconds(1)
    }
}
