// The host's side of a takeover with --services. TakeoverHosts asks the questions.

import Configuration
import Messages
package import ServerHosts
import ServerProbes
import SystemCalls

/// Answers the questions of a takeover, as a part of `HostService`.
package enum TakeoverService {
    /// Examines a server that another program has started, replaces it, or completes a replacement
    /// that was killed.
    package static func answer(_ question: HostMessage) throws -> HostMessage? {
        if let answer = try AdoptedServer.answer(question.words) { return answer }
        let words = question.words
        let looks = ["takeover-look", "takeover-look-accepting"]
        let questions = looks + ["takeover", "takeover-settle", "takeover-forget"]
        guard questions.contains(words.first ?? ""), words.count == 5, let port = Int(words[2])
        else { return nil }
        let product: ServerProduct = words[3] == "apache" ? .apache : .aviary
        try AdoptedServer.requireNone(at: port)
        let lock = try TakeoverLock(port: port, isCreating: !looks.contains(words[0]))
        return try withExtendedLifetime(lock) {
            let server = try ReplaceableServer(at: ProbeAddress(host: words[1], port: port))
            switch words[0] {
            case "takeover": try server.replace(by: product, image: words[4])
            case "takeover-settle": try server.settle(product)
            case "takeover-forget": server.forget()
            default:
                return try examine(
                    server, product, image: words[4], isAccepting: words[0] == looks[1])
            }
            return HostMessage(words: ["ok"])
        }
    }

    /// Returns what a takeover would do with a server; throws if it cannot be replaced.
    private static func examine(
        _ server: ReplaceableServer, _ product: ServerProduct, image: String, isAccepting: Bool
    ) throws -> HostMessage {
        let standing = try server.standing(for: product, image: image)
        var notes: [String] = []
        if product == .aviary, standing != .done {
            let found = try judge(server, image: image)
            if let reason = found.refusal {
                throw LauncherError(.wrong, "Aviary would not start from its settings: \(reason)")
            }
            try server.checkOptions()
            notes = found.notes
        }
        if standing == .replaceable {
            notes += try server.notesOnStarts(
                for: product, image: image, areAccepted: isAccepting)
        }
        let (word, version) =
            switch standing {
            case .replaceable: ("replace", "")
            case .done: ("done", "")
            case .outdated(let version): ("outdated", version)
            }
        // There can be many notes, and a line has a limit.
        return HostMessage(
            words: ["ok", word, server.account, version],
            payload: Array(notes.joined(separator: "\n").utf8))
    }

    private static func judge(_ server: ReplaceableServer, image: String) throws -> SettingsVerdict
    {
        guard let file = server.configuration else {
            return try server.containerSettings(image: image)?.verdict ?? SettingsVerdict()
        }
        // The next server has settings of its own.
        defer { for name in ServerEnvironment.optionNames { ProcessEnvironment[name] = nil } }
        // The settings of the old server's command line count, too.
        for variable in server.variables {
            let parts = variable.split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            ProcessEnvironment[String(parts[0])] = String(parts[1])
        }
        guard let pid = server.pid else { return SettingsSource.file(file).verdict }
        return LocalServer(pid: pid, configuration: file).inItsFolder {
            SettingsSource.file(file).verdict
        }
    }
}
