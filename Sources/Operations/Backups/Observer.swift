// What a backup knows of its observer, wherever that runs.

import Messages
internal import ServerDriver

/// One run of the observer of a backup.
protocol Observer: Sendable {
    /// How the observer has ended; nil while it runs.
    var ending: ObserverEnding? { get }
    /// Returns the warnings since the last call.
    func takeWarnings() -> [String]
    /// Returns whether a part of the history has begun since the last call.
    func takeSuccessor() -> Bool
    /// Returns how far the observer is.
    func look() -> GuestServer.Condition
    /// Begins a snapshot in the background, if the observer is in step.
    func takeSnapshot()
    /// Asks the observer to end.
    func stop()
}

/// How an observer has ended.
struct ObserverEnding: Equatable, Sendable {
    /// The exit code of the server.
    var code: Int32
    /// Its last error.
    var reason: String?
    /// What the user can do about it, as a sentence after the reason.
    var advice: Message = ""
}
