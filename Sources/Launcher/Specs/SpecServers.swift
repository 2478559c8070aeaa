// The servers of a spec: their defaults, and the rules between them.

import AviaryRecords
package import YAML

/// A server with the YAML nodes that messages about it point to.
package struct ServerDraft {
    package var server: ServerSpec
    package var node: YAMLNode
    package var ports: [String: YAMLNode]
    package var chosen: [String: Int]
}

extension ServerDraft {
    /// Creates a voting server on this machine, for a spec that gives only the number of servers.
    fileprivate init(plain id: Int, _ node: YAMLNode) {
        let server = ServerSpec(
            id: id, host: "localhost", isObserver: false, ports: Ports(place: 0),
            arePortsChosen: false)
        self.init(server: server, node: node, ports: [:], chosen: [:])
    }
}

extension SpecReader {
    /// Reads the servers from a number or a list, and returns them in ascending order of ids.
    package mutating func servers(_ node: YAMLNode, config: [ConfigEntry]) -> [ServerSpec] {
        let isOneMachine = runtime == .docker
        guard case .sequence(let items) = node.content else {
            guard let count = integer(node, "servers, if it is not a list,", in: 0...255) else {
                return []
            }
            var drafts = (1...max(1, count)).prefix(count).map { ServerDraft(plain: $0, node) }
            givePorts(&drafts, config: config, isOneMachine: isOneMachine)
            checkPorts(drafts, isOneMachine: isOneMachine)
            checkParticipants(drafts.map(\.server), at: node)
            return drafts.map(\.server)
        }
        let before = problems.count
        guard items.count <= 256 else {
            note("An ensemble has at most 256 servers; this one has \(items.count)", at: node)
            return []
        }
        var ids: [ServerID] = []
        var drafts: [ServerDraft] = []
        for item in items {
            guard let draft = draft(item, config: config) else { continue }
            let id = ServerID(Int64(draft.server.id))
            let types = (config + draft.server.config).last { $0.key == "extendedTypesEnabled" }
            let refusal = ServerID.refusal(
                of: [id], joining: ids, extendedTypesEnabled: types?.value.lowercased() == "true")
            if ids.contains(id) {
                note("Two servers have the id \(id). Give this one another id", at: draft.node)
            } else if let refusal {
                note(refusal, at: draft.node)
            } else {
                ids.append(id)
                drafts.append(draft)
            }
        }
        drafts.sort { $0.server.id < $1.server.id }
        givePorts(&drafts, config: config, isOneMachine: isOneMachine)
        checkPorts(drafts, isOneMachine: isOneMachine)
        // With `runtime: external` the real directories are unknown, so they are not checked.
        if runtime != .external { checkDirectories(drafts, isOneMachine: isOneMachine) }
        checkGroups(drafts)
        // After a mistake the list can be incomplete, so its number of voters means nothing.
        if problems.count == before { checkParticipants(drafts.map(\.server), at: node) }
        return drafts.map(\.server)
    }

    private mutating func draft(_ node: YAMLNode, config common: [ConfigEntry]) -> ServerDraft? {
        let fields = fields(node, of: "a server", known: SpecParser.serverKeys)
        if fields["id"] == nil, case .mapping = node.content {
            note("id is missing", at: node)
        }
        let id = integer(fields["id"], "id", in: 0...Int.max, wanted: "a number, 0 or more")
        let host = word(fields["host"], "host") ?? "localhost"
        let clientHost = word(fields["clientHost"], "clientHost")
        if runtime != .external, let node = fields["clientHost"] {
            note(
                "clientHost is only for runtime: external. To choose the client address of this server, "
                    + "use listen", at: node)
        }
        let role = word(fields["role"], "role", of: SpecParser.roles)
        var portNodes: [String: YAMLNode] = [:]
        var chosen: [String: Int] = [:]
        if let ports = fields["ports"] {
            portNodes = self.fields(ports, of: "ports", known: SpecParser.portKeys)
            for key in SpecParser.portKeys {
                let closing =
                    "a number from 1 to 65535. To close it to clients without TLS, write tls: auto"
                var isClosed = false
                if case .scalar(let text, _) = portNodes[key]?.content {
                    isClosed =
                        key == "client" && ["0", "none", "null", "off", "false"].contains(text)
                }
                chosen[key] = integer(
                    portNodes[key], "the port \(key)", in: 1...65535,
                    wanted: isClosed ? closing : nil)
            }
        }
        let config = config(fields["config"], common: common)
        var server = ServerSpec(
            id: id ?? 0, host: host, isObserver: role == "observer", ports: Ports(place: 0),
            arePortsChosen: ["client", "quorum", "election"].contains { chosen[$0] != nil },
            config: config)
        server.clientHost = clientHost
        ServerSpec.keys.read(fields, into: &server, by: &self)
        guard id != nil else { return nil }
        return ServerDraft(
            server: server, node: fields["id"] ?? node, ports: portNodes, chosen: chosen)
    }

    /// Reports directories that two servers of one host share: both would write the same log.
    private mutating func checkDirectories(_ drafts: [ServerDraft], isOneMachine: Bool) {
        var owners: [String: Int] = [:]
        for draft in drafts {
            let server = draft.server
            let host = isOneMachine ? "" : server.host.lowercased()
            for path in Set([server.dataDir, server.dataLogDir].compactMap { $0 }).sorted() {
                var path = path
                while path.count > 1, path.hasSuffix("/") { path.removeLast() }
                if let other = owners.updateValue(server.id, forKey: "\(host) \(path)") {
                    note(
                        "Servers \(other) and \(server.id) of one host have the same directory, "
                            + "\(path). Give each its own",
                        at: draft.node)
                }
            }
        }
    }

    /// Reports groups and weights that do not cover all voting servers.
    private mutating func checkGroups(_ drafts: [ServerDraft]) {
        let participants = drafts.filter { !$0.server.isObserver }
        guard participants.contains(where: { $0.server.group != nil }) else {
            for draft in drafts where draft.server.weight != nil {
                note(
                    "Server \(draft.server.id) has a weight, which counts only in a group. Give "
                        + "every participant a group", at: draft.node)
            }
            return
        }
        for draft in participants where draft.server.group == nil {
            note(
                "Server \(draft.server.id) has no group, and other participants have one. Give every "
                    + "participant a group",
                at: draft.node)
        }
    }

    private mutating func checkParticipants(_ servers: [ServerSpec], at node: YAMLNode) {
        let participants = servers.filter { !$0.isObserver }
        let count = participants.count
        if count == 0 {
            note("no participants: at least one server must vote", at: node)
        } else if participants.allSatisfy({ $0.weight == 0 }) {
            note(
                "Every participant has the weight 0, so no vote counts. Give one a weight of 1",
                at: node)
        } else if count % 2 == 0, participants.allSatisfy({ $0.group == nil && $0.weight == nil }) {
            note(EnsembleSpec.costOfEven(count), at: node, severity: .warning)
        }
    }
}

extension EnsembleSpec {
    /// Returns the warning about an even number of voting servers.
    package static func costOfEven(_ count: Int) -> String {
        let failures = (count - 1) / 2
        let better = count == 2 ? "3" : "\(count - 1) or \(count + 1)"
        return
            "With \(count) voting servers \(failures == 0 ? "none" : "\(failures)") may fail, the "
            + "same as with \(count - 1). Use \(better)"
    }
}
