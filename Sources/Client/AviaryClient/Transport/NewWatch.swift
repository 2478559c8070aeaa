import AviaryRecords

/// A watch that a request asks for, with its watcher.
struct NewWatch: Sendable {
    var kind: WatchIntent.Kind
    /// The path on the server.
    var path: Path
    /// The function that receives the events; nil if they go to the listeners of the session.
    var watcher: Watcher?
    /// Called when the watch was removed with `removeWatches`.
    var onRemoval: (@Sendable () -> Void)?
    /// Tells the caller the identity of the watcher.
    var token: WatchToken?
}

/// The identity of a watcher, for the code that ends its watch.
final class WatchToken: @unchecked Sendable {
    // Sendable because only the event loop of the driver uses it.
    var watcher: WatcherID?
}
