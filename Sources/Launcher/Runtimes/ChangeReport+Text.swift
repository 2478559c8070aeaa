// The result of a change as text for people.

import Formats

extension ProbeReport {
    /// The measurements of the test client in one line.
    ///
    /// Example: "Test client during the change: 56 writes succeeded, 3 lost their connection.
    /// Longest pause: 146 ms (restart server 3)."
    package var summary: String {
        measurements
            + (droppedConnections.map { " Connections of applications dropped: \($0)." } ?? "")
    }

    private var measurements: String {
        let title = "Test client during the change: "
        if isRefused, writes == 0 {
            return title + "it may not create a znode at /, so nothing was measured."
        }
        var parts = ["\(writes.counted("write")) succeeded"]
        if failures > 0 {
            let whose = failures == 1 ? "its" : "their"
            parts.append("\(failures) lost \(whose) connection")
        }
        if sessionsLost > 0 { parts.append("\(sessionsLost.counted("session")) expired") }
        let pause = Int((longestGap * 1000).rounded())
        let step = longestGapStep.map { " (\($0))" } ?? ""
        let led = longestGapLedByAviary.map { gap in
            "; since Aviary leads: \(Int((gap * 1000).rounded())) ms"
        }
        return title + parts.joined(separator: ", ") + ". Longest pause: \(pause) ms\(step)"
            + "\(led ?? "")."
    }
}

extension ChangeReport {
    /// The number of steps and the duration, for example "7 steps in 0.5 s".
    package var effort: String {
        let tenths = Int((seconds * 10).rounded())
        return "\(stepCount.counted("step")) in \(tenths / 10).\(tenths % 10) s"
    }
}
