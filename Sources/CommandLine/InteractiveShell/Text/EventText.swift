import AviaryClient
import AviaryRecords

// Events as the watcher of zkCli prints them, with an empty line before and within.

/// Returns the text for an event of a watch.
func eventText(_ event: WatchEvent) -> String {
    let type: String
    switch event.kind {
    case .created: type = "NodeCreated"
    case .deleted: type = "NodeDeleted"
    case .dataChanged: type = "NodeDataChanged"
    case .childrenChanged: type = "NodeChildrenChanged"
    case .sessionEnded, .changesMissed: type = "None"
    case .other(let number): type = "\(number)"
    }
    return watcherText("SyncConnected", type, event.path.description, event.zxid.rawValue)
}

/// Returns the text for the removal of a watch, an event with this name.
func removalText(_ event: String, _ path: Path) -> String {
    watcherText("SyncConnected", event, path.description, -1)
}

/// Returns the text for a change of the session's state.
func eventText(_ state: SessionState) -> String {
    watcherText(state.watcherName, "None", "null", -1)
}

private func watcherText(_ state: String, _ type: String, _ path: String, _ zxid: Int64) -> String {
    "\nWATCHER::\n\nWatchedEvent state:\(state) type:\(type) path:\(path) zxid: \(zxid)"
}

extension SessionState {
    /// The name of the state in events.
    var watcherName: String {
        switch self {
        case .connecting: "Disconnected"
        case .connected: "SyncConnected"
        case .connectedReadOnly: "ConnectedReadOnly"
        case .authFailed: "AuthFailed"
        case .expired: "Expired"
        case .closed: "Closed"
        }
    }

    /// The name of the state in the prompt.
    var promptName: String {
        switch self {
        case .connecting: "CONNECTING"
        case .connected: "CONNECTED"
        case .connectedReadOnly: "CONNECTEDREADONLY"
        case .authFailed: "AUTH_FAILED"
        case .expired, .closed: "CLOSED"
        }
    }
}
