package import AviaryRecords
package import Configuration
package import EnsemblePlan
package import Messages

/// A progress report of a running change.
package enum ChangeProgress: Sendable {
    /// A step begins, with its margin (nil if the configuration is unknown) and its reasons.
    case began(ChangeStep, QuorumMargin?, [SettingChange])
    /// The change waits for a step; `lag` is how many transactions the server is behind, if known.
    case awaiting(ChangeStep, lag: Int?)
    /// A step is done; it took this many seconds.
    case ended(ChangeStep, seconds: Double)
    /// A message for the user.
    case note(Message)
    /// The leader restarts while it leads, because the servers have refused a hand-over.
    case handOverRefused(ErrorCode)
}
