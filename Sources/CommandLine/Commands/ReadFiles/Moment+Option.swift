import ArgumentParser
import DataHistory
import Formats
import SystemCalls

extension Moment {
    /// Reads the value of an option: a zxid, a time, or how long ago (`5m`, `10 minutes ago`).
    @Sendable static func option(_ text: String) throws -> Moment {
        if let moment = Moment(text) { return moment }
        let duration = text.hasSuffix(" ago") ? String(text.dropLast(4)) : text
        guard let age = DurationText.milliseconds(duration, bareUnit: nil) else {
            throw ValidationError(
                "it is a zxid such as 0x100000002, a time such as 2026-12-23T06:17:05 (UTC, unless "
                    + "it ends with an offset such as +08:00), or an age such as 10m, not \(text)")
        }
        return .time(Int64(WallClock.seconds() * 1000) - age)
    }
}
