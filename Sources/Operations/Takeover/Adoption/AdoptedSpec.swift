import AviaryRecords
import Configuration
import EnsemblePlan
import Messages
import ServerHosts
import SpecImport
import Specs

/// The spec with which the launcher runs servers as they have run before; it does no I/O.
struct AdoptedSpec {
    private static let wordsKey = "4lw.commands.whitelist"
    private static let addressesKey = "aviary.advertiseAddresses"
    /// The keys that the launcher gives each server itself.
    private static let givenKeys = [
        "reconfigEnabled", "standaloneEnabled", "db.autocreate", "aviary.foundingId",
        FirstStartKey.name,
        ObservedServer.operatorDigestKey,
    ]

    private(set) var spec: EnsembleSpec
    private(set) var notes: [Message]
    /// The servers' digests of an administrator's password.
    let digests: Set<String>

    init(_ servers: [Int: FormerServer], name: String, ssh: SSHSettings?) throws {
        let sorted = servers.sorted { $0.key < $1.key }
        let found = try EnsembleImport.texts(
            sorted.map { ($0, $1.path, $1.settings, $1.members) }, name: name)
        let entries = found.spec.config + found.spec.servers.flatMap(\.config)
        spec = found.spec
        notes = found.notes
        digests = Set(entries.filter { $0.key == ObservedServer.operatorDigestKey }.map(\.value))
        guard spec.servers.map(\.id) == sorted.map(\.key) else {
            throw LauncherError(
                .wrong,
                "the zoo.cfg files list other servers than the running ensemble. Correct them first"
            )
        }
        guard Set(servers.values.map { $0.user == nil }).count == 1 else {
            throw LauncherError(
                .wrong,
                "only some of the servers run as a user of their own. Make that the same on all hosts"
            )
        }
        let members = try servers.values.map { try Membership(text: Array($0.members.utf8)) }
        if members.contains(where: { $0.members.contains { $0.client == nil } }) {
            if entries.contains(ConfigEntry(key: "reconfigEnabled", value: "true")) {
                let lines = try spec.membership().lines.joined(separator: ",")
                throw LauncherError(
                    .wrong,
                    "with reconfigEnabled=true, the launcher needs the client ports in the list of members. As the administrator, type in the ZooKeeper shell: reconfig -members \(lines)"
                )
            }
            // Curator would begin to dial the members' hosts, which its machine may not reach.
            if !entries.contains(where: { $0.key == Self.addressesKey }) {
                spec.config.append(ConfigEntry(key: Self.addressesKey, value: "never"))
            }
        }
        spec.runtime = .ssh
        spec.ssh = ssh
        spec.serviceUser = servers.values.contains { $0.user != nil } ? true : nil
        spec.config = Self.kept(spec.config)
        for index in spec.servers.indices {
            spec.servers[index].config = Self.kept(spec.servers[index].config)
            if !entries.contains(where: { $0.key == "metricsProvider.className" }) {
                spec.servers[index].ports.metrics = nil
            }
            guard
                let host = spec.servers[index].clientHost.take()
                    ?? Self.clientAddress(of: spec.servers[index], in: members)
            else { continue }
            spec.servers[index].config.removeAll { $0.key == "clientPortAddress" }
            spec.servers[index].config.append(ConfigEntry(key: "clientPortAddress", value: host))
        }
        // So the file means the same as the record, with all default ports.
        let (read, problems) = SpecParser.parse(spec.yaml, file: name, defaultName: name)
        guard let read else {
            throw LauncherError(.wrong, problems.map(\.message).joined(separator: "\n"))
        }
        for (old, new) in zip(spec.servers, read.servers)
        where old.ports.secureClient != new.ports.secureClient {
            notes.append(
                "warning: server \(new.id) has a key store, so it also gets the port \(new.ports.secureClient ?? 0) for TLS, at all addresses"
            )
        }
        if entries.contains(ConfigEntry(key: "skipACL", value: "yes")) {
            notes.append(
                "warning: with skipACL=yes and reconfig, every client may change the members")
        }
        spec = read
    }

    /// Returns the one address at which a server listens for clients; nil for all.
    private static func clientAddress(of server: ServerSpec, in lists: [Membership]) -> String? {
        lists.compactMap { $0.member(ServerID(Int64(server.id)))?.client }.first { !$0.isWildcard }?
            .host.description
    }

    private static func kept(_ entries: [ConfigEntry]) -> [ConfigEntry] {
        entries.filter { !givenKeys.contains($0.key) }.map { entry in
            guard entry.key == wordsKey, !entry.value.contains("*") else { return entry }
            let missing = ["srvr", "ruok", "mntr", "conf"].filter { !entry.value.contains($0) }
            return ConfigEntry(
                key: wordsKey, value: ([entry.value] + missing).joined(separator: ","))
        }
    }

    /// Returns what a spec has changed that the servers' former files must have too.
    func obstacles(toReturnFrom present: EnsembleSpec) -> [String] {
        var plain = spec
        plain.servers = present.servers
        plain.config = present.config
        plain.listen = present.listen
        plain.serviceUser = present.serviceUser == true ? true : nil
        for index in plain.servers.indices {
            guard let former = spec.servers.first(where: { $0.id == plain.servers[index].id })
            else { continue }
            plain.servers[index].ports.admin = former.ports.admin
            plain.servers[index].ports.metrics = former.ports.metrics
        }
        let differences = SpecDifference.between(spec, plain).filter { difference in
            ![.reach, .run].contains(difference.kind)
                && ![Self.addressesKey, Self.wordsKey, "autopurge."].contains {
                    difference.text.contains($0)
                }
        }
        return differences.map(\.text) + (present.tlsStage == .off ? [] : ["tls is on"])
            + (present.applications ?? .off == .off ? [] : ["applications are on"])
    }
}
