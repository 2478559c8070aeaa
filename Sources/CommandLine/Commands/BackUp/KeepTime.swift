import ArgumentParser
import Formats

/// How far back a backup reaches, as people type it: `12h`, `7d`.
///
/// A number without a unit is refused. Most people mean days by it, and as seconds it would delete
/// almost the whole history.
struct KeepTime: Equatable {
    /// The words of the user.
    let text: String
    let milliseconds: Int64

    init(_ text: String) throws {
        guard let span = TimeSpan(argument: text), span.duration >= .seconds(1) else {
            throw ValidationError("it is a time such as 12h or 7d")
        }
        let number = text.filter { $0 != " " }
        guard DurationText.milliseconds(text, bareUnit: nil) != nil else {
            throw ValidationError("a number needs a unit: \(KeepTime.proposal(for: number))")
        }
        self.text = text
        milliseconds = Int64(span.duration / .milliseconds(1))
    }

    /// Returns what a number can mean; earlier releases have read it as seconds.
    private static func proposal(for number: String) -> String {
        if let seconds = Int(number), seconds.isMultiple(of: 3600) {
            let isDays = seconds.isMultiple(of: 86_400)
            return "\(number)s or \(isDays ? "\(seconds / 86_400)d" : "\(seconds / 3600)h")"
        }
        return (TimeSpan(argument: number + "d") == nil ? "" : "\(number)d for days, or ")
            + "\(number)s for seconds"
    }
}
