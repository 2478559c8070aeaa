/// An event of a session.
///
/// Listeners receive the events in the order in which they happened.
@nonexhaustive
public enum ClientEvent: Equatable, Sendable {
    /// The state of the session has changed.
    case state(SessionState)
    /// A watch without a watcher of its own has fired.
    case watch(WatchEvent)
    /// The client has tried every server, and none of them served the session.
    ///
    /// The client keeps trying.
    case noServerReached
}

/// A function that receives the events of one watch.
///
/// The client calls it on its event loop, so it must not block. The watcher of a read is called
/// once: for the first change, or with `.sessionEnded` if the session ends before a change.
public typealias Watcher = @Sendable (WatchEvent) -> Void

extension ClientEvent {
    func relative(to chroot: Chroot) -> ClientEvent {
        guard case .watch(let event) = self else { return self }
        return .watch(event.relative(to: chroot))
    }
}
