internal import AviaryRecords
internal import Configuration
import Messages
internal import ServerHosts

// Checks of the files that a server starts from: zoo.cfg, the member list, and myid.

extension Doctor {
    func examineFiles(_ server: ServerFacts) -> [Finding] {
        guard server.hasConfiguration else {
            return [
                Finding(
                    "zoo-cfg-missing", .error, server: server.id,
                    "server \(server.id) has no zoo.cfg",
                    remedy: startAnew([server]) ++ "   # writes it again",
                    repair: server.isRunning || server.isStoppedOnPurpose
                        ? nil : .start(server: server.id))
            ]
        }
        return examineText(server) + examineMyID(server) + examineOwnMembers(server)
    }

    /// Returns the problems in zoo.cfg; for a planned server, in the zoo.cfg that it will get.
    func examineText(_ server: ServerFacts) -> [Finding] {
        var findings = server.problems.map { problem in
            Finding(
                problem.severity == .error ? "zoo-cfg-wrong" : "zoo-cfg-doubtful",
                problem.severity == .error ? .error : .warning, server: server.id,
                String(describing: problem),
                remedy: server.editedKeys.isEmpty
                    ? editSpec("correct it there, under config")
                    : startAnew([server]) ++ "   # writes it again, from the spec")
        }
        if !server.editedKeys.isEmpty {
            let keys = server.editedKeys.joined(separator: ", ")
            findings.append(
                Finding(
                    "zoo-cfg-edited", .warning, server: server.id,
                    "\(keys) in zoo.cfg of server \(server.id) was edited by hand: the next start "
                        + "writes the values of the spec again",
                    remedy: startAnew([server]) ++ "   # or add the edit to the spec, under config")
            )
        }
        return findings
    }

    private func examineMyID(_ server: ServerFacts) -> [Finding] {
        let file = server.data.path + "/myid"
        let repair: Finding.Repair? = server.isRunning ? nil : .writeMyID(server: server.id)
        let remedy: Message = "echo \(server.id) > \(word(file))"
        switch server.myID {
        case .missing:
            guard server.data.exists else { return [] }
            return [
                Finding(
                    "myid-missing", .error, server: server.id,
                    "server \(server.id) has no myid file: it cannot start", remedy: remedy,
                    repair: repair)
            ]
        case .unreadable(let line):
            return [
                Finding(
                    "myid-unreadable", .error, server: server.id,
                    "\(file) says \"\(line)\"; it must contain only the server's id",
                    remedy: remedy, repair: repair)
            ]
        case .id(let id) where id != server.id && server.hasOwnData:
            return [
                Finding(
                    "myid-differs", .error, server: server.id,
                    "\(file) says \(id), but this directory holds the data of this server, "
                        + "\(server.id)", remedy: remedy, repair: repair)
            ]
        case .id(let id) where id != server.id:
            return [
                Finding(
                    "myid-differs", .error, server: server.id,
                    "\(file) says \(id), but this is server \(server.id). If the data belongs to "
                        + "server \(id), it must not vote under another id",
                    remedy: command(.replace, [server.id]) ++ "   # a new server with its own data")
            ]
        case .id: return []
        }
    }

    private func examineOwnMembers(_ server: ServerFacts) -> [Finding] {
        guard let members = server.members else {
            let file = server.membersFile ?? "its dynamic file"
            return [
                Finding(
                    "members-unreadable", .error, server: server.id,
                    "server \(server.id) cannot read the members of the ensemble from \(file)",
                    remedy: command(.replace, [server.id]))
            ]
        }
        let isMember = members.member(ServerID(Int64(server.id))) != nil
        guard isMember || server.isRunning else {
            return [
                Finding(
                    "removed", .error, server: server.id,
                    "server \(server.id) is not in the member list of its own files: it was "
                        + "removed, and cannot start",
                    remedy: command(.apply) ++ "   # moves its files away, or lets it join again")
            ]
        }
        guard server.isRunning, let committed = facts.committed, members.version > 0,
            members.version < committed.version, isMember
        else { return [] }
        return [
            Finding(
                "members-outdated", .warning, server: server.id,
                "the files of server \(server.id) have configuration version "
                    + "\(hex(members.version)), but version \(hex(committed.version)) is active: "
                    + "the server could not write its files",
                preparation:
                    "ls -la \(word(server.directory))   # let the server write there; then ",
                remedy: command(.restart, [server.id]))
        ]
    }

    /// Returns the command for servers that share a data directory.
    ///
    /// The data of a member cannot be moved. So a new server replaces one of them, with a directory
    /// of its own.
    private func separate(_ servers: [ServerFacts]) -> Message {
        guard !facts.isPlanned, !facts.isExternal, let last = servers.last,
            !servers.contains(where: { $0.editedKeys.contains("dataDir") })
        else { return mend("dataDir", of: servers, "give each its own dataDir") }
        return command(.replace, [last.id]) ++ "   # the new server has its own directory"
    }

    /// Compares the servers' binaries: different ones are allowed, but only for a short time.
    private func compareBinaries() -> [Finding] {
        let binaries = Dictionary(grouping: facts.servers) { $0.binary ?? "" }
        guard binaries.count > 1 else { return [] }
        let most = binaries.max { ($0.value.count, $1.key) < ($1.value.count, $0.key) }?.key ?? ""
        let text = binaries.sorted { $0.key < $1.key }.map { binary, servers in
            let ids = servers.map { String($0.id) }.joined(separator: ", ")
            return "\(ids) from \(binary.isEmpty ? "aviary itself" : binary)"
        }
        let named = most.isEmpty ? "\"$(command -v aviary)\"" : word(most)
        return [
            Finding(
                "binaries-differ", .warning,
                "The servers do not run the same program: \(text.joined(separator: "; "))",
                remedy: command(.roll, "--binary \(named)"))
        ]
    }

    func hex(_ version: Int64) -> String { String(UInt64(bitPattern: version), radix: 16) }

    // MARK: Comparisons between servers

    func compareServers() -> [Finding] {
        var findings: [Finding] = []
        let known = facts.servers.filter(\.hasConfiguration)
        let keys: [(name: String, value: (ServerConfiguration) -> String)] = [
            ("tickTime", { "\($0.tickTime)" }), ("initLimit", { "\($0.initLimit)" }),
            ("syncLimit", { "\($0.syncLimit)" }), ("jute.maxbuffer", { "\($0.requestSizeMax)" }),
            ("reconfigEnabled", { "\($0.reconfigEnabled)" }),
        ]
        for key in keys {
            let values = Dictionary(grouping: known) { key.value($0.settings) }
            guard values.count > 1 else { continue }
            let text = values.sorted { $0.key < $1.key }.map { value, servers in
                "\(value) at \(servers.map { String($0.id) }.joined(separator: ", "))"
            }
            findings.append(
                Finding(
                    "settings-differ", .error,
                    "\(key.name) must be the same on all servers, but is "
                        + text.joined(separator: "; "),
                    remedy: mend(
                        key.name, of: known, "the same \(key.name) for all, under config")))
        }
        findings += compareBinaries()
        let directories = Dictionary(grouping: known) {
            "\($0.data.path) at \($0.memberHost ?? $0.host)"
        }
        for (place, servers) in directories.sorted(by: { $0.key < $1.key }) where servers.count > 1
        {
            findings.append(
                Finding(
                    "data-shared", .error,
                    "servers \(servers.map { String($0.id) }.joined(separator: ", ")) share the "
                        + "data directory \(place)", remedy: separate(servers)))
        }
        return findings
    }
}
