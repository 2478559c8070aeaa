internal import Dispatch
internal import ServerDriver
internal import Storage
internal import Synchronization

/// One run of the observer, on a thread of its own.
final class ObserverRun: Observer {
    private struct State {
        var ending: ObserverEnding?
        var warnings: [String] = []
        var reason: String?
        var hasSuccessor = false
    }

    /// More warnings than this say nothing new.
    private static let warningsMax = 100

    private let guest: GuestServer
    private let state: SharedState

    /// What the threads of the server share with the backup.
    private final class SharedState: Sendable {
        let value: Mutex<State> = Mutex(State())
    }

    /// Starts the observer of a backup.
    init(_ parts: BackupParts) {
        let state = SharedState()
        self.state = state
        guest = GuestServer { level, text in
            guard level >= .warning else { return }
            state.value.withLock { state in
                if state.warnings.count < ObserverRun.warningsMax { state.warnings.append(text) }
                if level == .error { state.reason = text }
            }
        } successor: { () throws(StorageError) in
            let place = try parts.next()
            state.value.withLock { $0.hasSuccessor = true }
            return place
        }
        let guest = guest
        let path = parts.configurationPath
        DispatchQueue(label: "observer").async {
            let code = guest.run(configurationPath: path)
            state.value.withLock { state in
                state.ending = ObserverEnding(code: code, reason: state.reason)
            }
        }
    }

    var ending: ObserverEnding? { state.value.withLock { $0.ending } }

    func takeWarnings() -> [String] {
        state.value.withLock { state in
            defer { state.warnings = [] }
            return state.warnings
        }
    }

    func takeSuccessor() -> Bool {
        state.value.withLock { state in
            defer { state.hasSuccessor = false }
            return state.hasSuccessor
        }
    }

    func look() -> GuestServer.Condition { guest.look() }
    func takeSnapshot() { guest.takeSnapshot() }
    func stop() { guest.stop() }
}
