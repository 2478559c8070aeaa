// The words by which commands take servers: an id, the id of an entry, or a host.

import ArgumentParser
import Ensembles
import Messages
import Specs

extension EnsembleState {
    /// Returns the ids of the servers that these words mean, and says so for the id of an entry.
    func servers(named words: [String]) throws -> [Int] {
        var ids: [Int] = []
        for word in words {
            let id = try server(named: word)
            if let typed = Int(word), typed != id {
                Program.note(
                    "Server \(id) has replaced server \(typed), so this means server \(id).")
            }
            if !ids.contains(id) { ids.append(id) }
        }
        return ids
    }

    /// Returns the ids for a command that stops, removes or replaces servers.
    func servers(exactly words: [String]) throws -> [Int] {
        try words.map(server(exactly:)).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// Returns the same, and throws for a server that another one has replaced.
    func presentServers(_ words: [String], for subcommand: Remedy.Subcommand) throws -> [Int] {
        let ids = try servers(exactly: words)
        for gone in ids.compactMap(departure(of:)) {
            guard let next = gone.successor else { continue }
            throw LauncherError(
                .misused,
                "\(gone.text). Nothing was changed. If you mean that one, type: \(run: subcommand, next.id)"
            )
        }
        return ids
    }
}

extension EnsembleHome {
    /// Whether a word names a server, where it could also name an ensemble.
    func isServer(_ word: String) -> Bool {
        if Int(word) != nil { return true }
        guard !names.contains(word), !EnsembleTarget.isSource(word) else { return false }
        return names.contains { (try? folder($0).state.spec)?.hasHost(word) == true }
    }
}

extension [String] {
    /// Refuses the spec of servers that aviary does not start; other commands take one there.
    func refuseSpec(for subcommand: String) throws {
        if let path = first(where: { $0.hasSuffix(".yaml") || $0.hasSuffix(".yml") }) {
            throw try SpecFile.refusal(path, for: subcommand)
        }
    }
}

extension SpecFile {
    /// Returns the complaint of a command that edits the launcher's record and takes no spec.
    static func refusal(_ path: String, for subcommand: String) throws -> LauncherError {
        let spec = try read(path)
        guard spec.runtime == .external else {
            return LauncherError(
                .misused,
                "\(subcommand) takes the name of an ensemble, not a spec: type --ensemble "
                    ++ "\(spec.name) instead of \(path). To apply the spec: '\(run: .apply, path)'")
        }
        return LauncherError(
            .misused,
            "aviary does not start the servers of \(spec.name) (runtime external). Edit "
                ++ "'servers' in \(path). Then '\(run: .plan, path)' shows the steps, and "
                ++ "'\(run: .apply, path, "--credential", "FILE")' carries them out")
    }
}
