// How a change ends.

package import Messages

/// The result of a completed change.
package struct ChangeReport: Sendable {
    /// The number of steps.
    package var stepCount: Int
    /// The duration of the whole change in seconds.
    package var seconds: Double
    /// The version of the committed configuration at the end.
    package var version: Int64
    /// What the test client measured during the change.
    package var probe: ProbeReport
    /// Why the change has failed although all steps are done; nil if it has succeeded.
    package var failure: Message?
}

extension ChangeReport {
    /// Creates the report of a change that was complete before it began.
    package init(nothingDoneAt version: Int64) {
        self.init(stepCount: 0, seconds: 0, version: version, probe: ProbeReport())
    }
}

/// The error for an interrupted change; the ensemble is as healthy as between any two steps.
package struct ChangeInterrupted: Error, Sendable {
    /// What the test client measured until the interruption.
    package var probe: ProbeReport
}
