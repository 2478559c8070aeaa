package import AviaryRecords
import NIOConcurrencyHelpers
import NIOCore
import ServerCore

/// Lets a program look at the server that it runs, and stop it.
///
/// Such a server ignores the signals of the process.
package final class ServerControl: Sendable {
    /// The place of a server in its ensemble.
    package struct Standing: Equatable, Sendable {
        /// Whether it leads, or is up to date with a leader.
        package var hasLeader = false
        package var isLeader = false
        /// The members as the server knows them.
        package var members: Membership
        /// The last transaction in its log.
        package var last = Zxid.zero
        /// Whether it turns its secret off, and some members may still use it.
        package var isOpening = false

        package init(members: Membership) { self.members = members }
    }

    private struct State {
        var host: EventLoopFuture<NIOLoopBound<ReplicaHost>>?
        var stop: (@Sendable () -> Void)?
        var isStopped = false
        var standing: Standing?
        var objection: String?
    }

    private let state = NIOLockedValueBox(State())

    /// Creates the control of a server that runs once.
    package init() {}

    /// Asks the server to end.
    package func stop() {
        let stop = state.withLockedValue { state in
            state.isStopped = true
            return state.stop
        }
        stop?()
    }

    /// Why `/readyz` fails although the server may serve clients; nil if nothing speaks against it.
    package var objection: String? {
        get { state.withLockedValue { $0.objection } }
        set { state.withLockedValue { $0.objection = newValue } }
    }

    /// Returns what the last call has asked for, and asks again; nil until the data is loaded.
    package func standing() -> Standing? {
        ask { [state] host in
            guard let members = host.links?.members else { return }
            let shown = host.replica.shown
            var standing = Standing(members: members)
            standing.hasLeader = shown.role != .looking && shown.role != .failed
            if case .leading = shown.role { standing.isLeader = true }
            standing.last = shown.status?.lastLogged ?? shown.lastZxid
            standing.isOpening = host.replica.isOpening
            state.withLockedValue { $0.standing = standing }
        }
        return state.withLockedValue { $0.standing }
    }

    /// Tells the server that `KnownAddresses` has a new address for a host.
    package func addressChanged(of name: String) {
        ask { $0.links?.addresses.use(nil, for: name) }
    }

    /// Gives the sessions of the server's clients more time, once.
    package func prolongSessions(by milliseconds: Int32) {
        ask { host in host.tell { $0.prolongSessions(by: milliseconds, $1) } }
    }

    /// Sets the extra time that clients get when a new secret disconnects them.
    package func allowSearch(milliseconds: Int32) {
        ask { $0.replica.allowSearch(milliseconds: milliseconds) }
    }

    /// Replaces the warnings that the server shows for its pod.
    package func warn(_ texts: [String]) { ask { $0.replica.examined(pod: texts) } }

    /// Gives the server the live keys of a zoo.cfg; `done` gets the reason if it refuses them.
    package func reload(_ text: String, done: @escaping @Sendable (String?) -> Void) {
        ask { done($0.reload(text)) }
    }

    /// Performs a question on the server's event loop.
    func ask(_ question: @escaping @Sendable (ReplicaHost) -> Void) {
        // The event loop cannot end while the lock is held.
        state.withLockedValue { state in
            if let host = state.host { host.whenSuccess { question($0.value) } }
        }
    }

    var isRunning: Bool { state.withLockedValue { $0.host != nil } }

    func begin(
        _ host: EventLoopFuture<NIOLoopBound<ReplicaHost>>, stop: @escaping @Sendable () -> Void
    ) {
        let isStopped = state.withLockedValue { state in
            state.host = host
            state.stop = stop
            return state.isStopped
        }
        if isStopped { stop() }
    }

    func end() {
        state.withLockedValue { state in
            state.host = nil
            state.stop = nil
            state.standing = nil
        }
    }
}
