package import AviaryRecords

/// One step of a change; after each step, the whole ensemble is observed again.
package enum ChangeStep: Equatable, Sendable {
    /// Wait for a leader: no server leads, or the configuration cannot be read.
    case awaitQuorum
    /// Start a member that does not run.
    case start(ServerID)
    /// Start a server that will join; it is an observer in a configuration of its own.
    case startJoiner(ServerID)
    /// Wait until a server has caught up with the leader.
    case awaitSync(ServerID)
    /// Add an up-to-date server to the members.
    case add(Member)
    /// Give a member another role or other addresses.
    case change(Member)
    /// Remove a member; its process continues to run.
    case remove(ServerID)
    /// Replace all members at once; with groups or weights there is no other way.
    case replaceAll(Membership)
    /// Make a normal write; when it is acknowledged, the configuration is active.
    case confirm
    /// Stop the process of a server that is not a member.
    case stop(ServerID)
    /// Move the files of a former member to the folder `removed`.
    case retire(ServerID)
    /// Let another server lead without an election, because the leader must restart.
    case handOver(from: ServerID, to: ServerID)
    /// Restart a member with the desired settings and binary.
    case restart(ServerID)
    /// Give a running member the desired settings; its clients stay connected.
    case reload(ServerID)
}

extension ChangeStep {
    /// The server that the step concerns; nil if it concerns no single server.
    package var server: ServerID? {
        switch self {
        case .awaitQuorum, .replaceAll, .confirm: nil
        case .start(let id), .startJoiner(let id), .awaitSync(let id), .remove(let id),
            .stop(let id), .retire(let id), .restart(let id), .reload(let id):
            id
        case .add(let member), .change(let member): member.id
        case .handOver(_, let successor): successor
        }
    }

    /// The name of the step in JSON.
    package var name: String {
        switch self {
        case .awaitQuorum: "await-quorum"
        case .start: "start"
        case .startJoiner: "start-joiner"
        case .awaitSync: "await-sync"
        case .add: "add"
        case .change: "change"
        case .remove: "remove"
        case .replaceAll: "replace-all"
        case .confirm: "confirm"
        case .stop: "stop"
        case .retire: "retire"
        case .handOver: "hand-over"
        case .restart: "restart"
        case .reload: "reload"
        }
    }

    /// The server whose process the step ends, and so its connections.
    package var endedServer: ServerID? {
        switch self {
        case .restart(let id), .stop(let id): id
        default: nil
        }
    }

    /// Whether the step changes the members in the committed configuration.
    package var isReconfiguration: Bool {
        switch self {
        case .add, .change, .remove, .replaceAll: true
        // A hand-over keeps the members; only the version changes.
        case .awaitQuorum, .start, .startJoiner, .awaitSync, .confirm, .stop, .retire, .restart,
            .reload,
            .handOver:
            false
        }
    }

    /// The step as text for people.
    package var text: String {
        switch self {
        case .awaitQuorum: return "wait for a leader"
        case .start(let id): return "start server \(id)"
        case .startJoiner(let id): return "start server \(id) to join"
        case .awaitSync(let id): return "wait until server \(id) has all data of the leader"
        case .add(let member): return "add server \(member.id): \(member.description)"
        case .change(let member): return "change server \(member.id) to \(member.description)"
        case .remove(let id): return "remove server \(id) from the ensemble"
        case .replaceAll(let members):
            let ids = members.members.map { String($0.id.rawValue) }.joined(separator: ", ")
            return "replace all members at once, by \(ids)"
        case .confirm: return "check the new member list with one test write"
        case .stop(let id): return "stop server \(id), which has left the ensemble"
        case .retire(let id): return "move the files of server \(id) to the folder \"removed\""
        case .handOver(let id, let successor):
            return "let server \(successor) lead, before server \(id) restarts"
        case .restart(let id): return "restart server \(id)"
        case .reload(let id): return "reload server \(id)"
        }
    }

    /// Returns the text of the step with its reasons; for a changed member, only the differences.
    package func text(because reasons: [SettingChange]) -> String {
        guard !reasons.isEmpty else { return text }
        switch self {
        case .restart(let id): return "restart server \(id)" + ChangeStep.reason(reasons)
        case .change(let member): return "change server \(member.id): \(reasons.text)"
        default: return "\(text): \(reasons.text)"
        }
    }

    /// Returns what changes with a restart, for example " with /x/aviary: tickTime 80 → 90".
    ///
    /// The mark of a roll is not shown.
    private static func reason(_ reasons: [SettingChange]) -> String {
        var text = ""
        if let source = reasons.first(where: { ["binary", "image"].contains($0.key) }) {
            text = " with \(source.new ?? "the \(source.key) of the launcher")"
        }
        let settings = reasons.filter { !["binary", "image", "roll"].contains($0.key) }
        return settings.isEmpty ? text : "\(text): \(settings.text)"
    }

    /// Returns a short text for the progress line, which also shows the margin.
    package func announcement(because reasons: [SettingChange]) -> String {
        switch self {
        case .awaitSync(let id): "wait until server \(id) is up to date"
        case .add(let member): "add server \(member.id) as \(member.role)"
        case .remove(let id): "remove server \(id)"
        case .confirm: "check the new members with one test write"
        case .stop(let id): "stop server \(id)"
        case .retire(let id): "move the files of server \(id) to removed/"
        case .handOver(_, let successor): "let server \(successor) lead"
        default: text(because: reasons)
        }
    }
}

extension ServerID {
    /// The id as a number in specs.
    package var number: Int { Int(rawValue) }
}
