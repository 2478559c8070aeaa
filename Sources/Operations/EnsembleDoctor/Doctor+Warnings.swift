internal import AviaryRecords
internal import Configuration
internal import Ensembles
import Messages
internal import ServerHosts
internal import ServerProbes

// What the servers themselves know to be wrong, and trees that differ.

extension Doctor {
    /// Returns one finding for each warning, however many servers have it.
    func examineWarnings() -> [Finding] {
        var order: [ServerWarning] = []
        var ids: [ServerWarning: [Int]] = [:]
        for server in facts.servers {
            // The comparison of all trees says more than one server can.
            for warning in server.allWarnings where warning.kind != .tree {
                // The finding about a server that does not serve has its causes.
                if warning.kind == .health, server.mode == nil { continue }
                if ids[warning] == nil { order.append(warning) }
                if ids[warning]?.last != server.id { ids[warning, default: []].append(server.id) }
            }
        }
        return order.map { finding(of: $0, ids[$0] ?? []) } + incidents + unchecked
    }

    /// The recent faults of servers that report no symptom now.
    private var incidents: [Finding] {
        facts.servers.compactMap { server in
            guard let text = server.incident,
                !server.warnings.contains(where: { $0.kind == .health })
            else { return nil }
            return Finding(
                Finding.incidentCode, .hint, server: server.id, "server \(server.id): \(text)",
                remedy: byHand(
                    "check that machine and its network. The servers work around a broken link between followers, and do not report it"
                ))
        }
    }

    /// Names the servers of which only their answers are known.
    private var unchecked: [Finding] {
        let ids = facts.servers.filter { $0.mode != nil && !$0.tellsHealth }.map(\.id)
        guard facts.isExternal, !ids.isEmpty else { return [] }
        return [
            Finding(
                "health-unchecked", .hint,
                "the disks and links of \(named(ids)) were not checked: Apache ZooKeeper and Aviary "
                    + "before 0.3 do not report them",
                remedy: byHand("watch the metrics fsynctime and quorum_ack_latency"))
        ]
    }

    private func finding(of warning: ServerWarning, _ ids: [Int]) -> Finding {
        let code =
            switch warning.kind {
            case .answers, .watches, .disks, .tree: "trouble-ahead"
            case .counters: warning.isError ? "counter-ended" : "counter-ending"
            case .certificates: warning.isError ? "certificate-ended" : "certificate-ending"
            case .files: "files-damaged"
            case .acls: "acl-unknown"
            case .pod: "pod-warning"
            case .history: "client-ahead"
            case .former: "history-set-aside"
            case .secret: "secret-waiting"
            case .health: "server-sick"
            case .applications: "application-warning"
            case .clients: "client-certificate-ending"
            case .memory: warning.isError ? "memory-full" : "memory-filling"
            }
        return Finding(
            code, warning.isError ? .error : .warning, server: ids.count == 1 ? ids[0] : nil,
            "\(named(ids)): \(warning.text)",
            remedy: remedy(of: warning, ids[0]) ?? remedy(of: warning.kind, ids))
    }

    /// Returns the command for a warning that names a folder of a server.
    func remedy(of warning: ServerWarning, _ id: Int) -> Message? {
        guard let server = facts.servers.first(where: { $0.id == id }) else { return nil }
        let address = "\(HostName.bracketed(server.host)):\(server.port)"
        return warning.remedy(
            server: id, target: facts.isExternal ? ["--server", address] : ["-e", facts.ensemble],
            isRemote: facts.isExternal)
    }

    private func remedy(of kind: EarlyWarning, _ ids: [Int]) -> Message {
        switch kind {
        case .pod:
            return byHand("read the events: kubectl events --for statefulset/\(facts.ensemble)")
        case .history:
            return byHand("restart that client. If data is missing, see Guides/EMERGENCY.md")
        case .former: return byHand("see \"Two histories\" in Guides/EMERGENCY.md")
        case .health: return byHand("check that machine: its disk, its network and its load")
        case .secret:
            return facts.isExternal
                ? byHand("run every member with this release, and give each the same secret file")
                : command(.apply)
                ++ "   # gives each server the secret. An older release needs a roll"
        case .clients: return byHand("give the application a new certificate, and restart it")
        case .applications:
            return facts.isExternal
                ? byHand(
                    "for a full quota, delete znodes or raise it; the leader's pod sets the ACLs")
                : command(.apply)
                ++ "   # sets the ACLs. For a full quota, delete znodes or raise it in the spec"
        case .answers: return byHand("store less in the znode, or spread its children over several")
        case .watches: return byHand("let fewer clients watch the znode, or store less in it")
        case .disks:
            let purges = facts.servers.allSatisfy {
                !ids.contains($0.id) || $0.settings.purgeInterval > 0
            }
            return byHand(
                purges
                    ? "make room, or use a larger disk"
                    : "make room, or set autopurge.purgeInterval=1")
        case .memory: return byHand("delete znodes, or raise the memory limit of all servers")
        case .counters:
            return byHand("stop the clients of the znode, delete it, and create it again")
        case .acls: return byHand("as the administrator, set an ACL on the znode, or delete it")
        case .certificates:
            if facts.isPlanned {
                return byHand("renew the file, or remove a CA that is not in use")
            }
            guard !facts.isExternal else {
                return byHand("renew the file. Restart the servers unless they reload certificates")
            }
            let settings = facts.servers.map(\.settings)
            if settings.allSatisfy({ $0.tls.reloads && $0.quorumTLS.reloads }) {
                return byHand("renew the file: running servers reload it within seconds")
            }
            // A roll needs a majority.
            return (margin.mayFail == nil ? startAnew(facts.servers) : command(.roll))
                ++ "   # after you have renewed the file"
        case .files, .tree:
            let task =
                "check the disk, and jobs that delete files. The next start clears this warning"
            guard !facts.isExternal else { return byHand(task) }
            return command(.logs, ids) ++ "   # \(task)"
        }
    }

    func named(_ ids: [Int]) -> String {
        (ids.count == 1 ? "server " : "servers ") + ids.map(String.init).joined(separator: ", ")
    }

    // MARK: Trees

    /// Reports servers with different trees.
    ///
    /// `--fix` never repairs this: the repair gives up the data that only the odd server has.
    func examineTrees() -> [Finding] {
        guard let largest = facts.treeGroups.first else { return [] }
        let text = EnsembleStatus.text(ofTrees: facts.treeGroups)
        let agreeing = Set(largest.map { ServerID(Int64($0)) })
        guard QuorumMargin(facts.committed ?? facts.wanted, synced: agreeing).mayFail != nil else {
            return [
                Finding(
                    "tree-differs", .error, text + ". No majority is known to agree",
                    remedy: facts.servers.contains { $0.mode == nil }
                        ? bringBack
                        : byHand(
                            "choose the right tree: see \"A tree that differs\" in Guides/EMERGENCY.md"
                        ))
            ]
        }
        let odd = facts.treeGroups.dropFirst().flatMap { $0 }.sorted()
        let leader = facts.servers.first { $0.mode == "leader" && odd.contains($0.id) }
        // A new server copies the leader's tree. So the odd servers stop first: one of them may lead.
        let remedy: Message =
            facts.isExternal
            ? byHand(
                "stop \(named(odd)) and move the version-2 folders there away. Start again when "
                    + "another server leads")
            : "\(command(.stop, odd)) && \(command(.replace, odd))"
            ++ "   # the new server copies the tree of the majority"
        return [
            Finding(
                "tree-differs", .error, server: odd.count == 1 ? odd[0] : nil,
                text
                    + (leader.map { ". The leader, server \($0.id), is not with the majority" }
                        ?? ""),
                remedy: remedy)
        ]
    }
}

extension ServerFacts {
    /// The warnings with a sentence, and one general sentence for each kind that has more.
    fileprivate var allWarnings: [ServerWarning] {
        let more = EarlyWarning.allCases.compactMap { kind -> ServerWarning? in
            let told = warnings.count { $0.kind == kind }
            let count = earlyWarnings[kind.rawValue, default: 0]
            guard count > told else { return nil }
            let rest = told == 0 ? "The log says which" : "The log names \(count - told) more"
            return ServerWarning(kind, "\(kind.text). \(rest)")
        }
        return warnings + more
    }
}
