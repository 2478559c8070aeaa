internal import AviaryRecords
import Messages
internal import ServerHosts
internal import Storage

// Checks which server owns the data in a directory. The server makes the same check, and refuses to
// start with the data of another one.

extension Doctor {
    /// Checks the directories of a stopped server; a running server has checked them itself.
    func examineOwner(_ server: ServerFacts) -> [Finding] {
        guard !server.isRunning else { return [] }
        let directories =
            server.logs.path == server.data.path ? [server.data] : [server.data, server.logs]
        return directories.compactMap { examineOwner(server, $0) }
    }

    private func examineOwner(_ server: ServerFacts, _ directory: DirectoryFacts) -> Finding? {
        let path = directory.path
        guard !directory.isIdentityDamaged else {
            return found(
                "data-unknown", server,
                "\(DataIdentity.path(in: path)) is damaged: the owner of the data is unknown",
                remedy: "rm \(word(DataIdentity.path(in: path)))   "
                    ++ "# if the data belongs to server \(server.id)")
        }
        guard let place = directory.identity else { return nil }
        let check = IdentityCheck(
            // A planned ensemble has no identity yet: all data with an identity belongs to others.
            ensemble: facts.identity ?? (facts.isPlanned ? "" : nil),
            server: ServerID(Int64(server.id)), version: server.members?.version ?? 0, places: [])
        switch check.refusal(of: place) {
        case nil: return nil
        case .ofEnsemble(let other):
            // No majority could send the data, and the launcher is more likely to be wrong.
            let alike = facts.servers.count { $0.data.identity?.identity?.ensemble == other }
            if let file = facts.identityPath, alike * 2 > facts.servers.count {
                return found(
                    "data-foreign", server,
                    "most servers have the data of \(other), and the launcher expects \(facts.identity ?? "")",
                    remedy:
                        "echo \(word(other)) > \(word(file)) && \(command(.up))   # if that is the right data"
                )
            }
            return emptied(
                "data-foreign", server, path, "\(path) holds the data of another ensemble, \(other)"
            )
        case .ofServer(let other): return swapped(server, path, Int(clamping: other.rawValue))
        case .removed(let version):
            let text =
                "\(path) holds the data of a server that was removed, by configuration version "
                + hex(version)
            if facts.isPlanned { return emptied("data-removed", server, path, text) }
            return found(
                "data-removed", server, text,
                remedy: command(.apply) ++ "   # lets it join again, or moves its files away")
        case .copy(let original):
            return found(
                "data-copied", server,
                "\(path) is a copy of \(original), which still exists: two servers with the same "
                    + "data can lose acknowledged writes",
                remedy: "mv \(word(path)) \(word(path + ".copy")) && mv \(word(original)) "
                    ++ "\(word(path))   # unless a server runs from \(original)")
        }
    }

    /// Returns the finding for a directory with another server's data.
    ///
    /// If the other server has this server's data, the command exchanges the directories.
    private func swapped(_ server: ServerFacts, _ path: String, _ other: Int) -> Finding {
        let own = ServerID(Int64(server.id))
        let away = facts.servers.first {
            $0.id != server.id && !$0.isRunning && $0.data.identity?.identity?.server == own
        }
        let text = "\(path) holds the data of server \(other), but this is server \(server.id)"
        guard let away, path == server.data.path, away.id == other else {
            return emptied("data-swapped", server, path, text)
        }
        guard server.id < other else {
            return found(
                "data-swapped", server, text,
                remedy: "# the command for server \(other) repairs both")
        }
        let (here, there, between) = (word(path), word(away.data.path), word("\(path).\(other)"))
        return found(
            "data-swapped", server, text,
            remedy: "mv \(here) \(between) && mv \(there) \(here) && mv \(between) \(there)")
    }

    /// Returns a finding whose remedy moves the data away and starts the server with an empty disk.
    ///
    /// The server does not vote until a leader has sent it the data.
    private func emptied(
        _ code: String, _ server: ServerFacts, _ path: String, _ text: String
    ) -> Finding {
        // Without other servers, only 'up' begins a new database.
        let start: Message =
            facts.servers.count == 1
            ? " && \(command(.up))   # starts with an empty database"
            : " && \(command(.start, [server.id]))   # the other servers send the data"
        return Finding(
            code, .error, server: server.id, text,
            preparation: "mv \(word(path)) \(word(path + ".other"))",
            remedy: facts.isPlanned ? "" : start)
    }

    private func found(
        _ code: String, _ server: ServerFacts, _ text: String, remedy: Message
    ) -> Finding {
        Finding(code, .error, server: server.id, text, remedy: remedy)
    }
}
