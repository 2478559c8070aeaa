// A container that is in no list of servers. It joins the existing servers without a vote. 'aviary
// apply' makes it a member when it is up to date.

internal import AviaryRecords
internal import Configuration
import Messages

extension ContainerServerPlanner {
    /// Adds this server as an observer, if AVIARY_JOIN is set and no list contains the server.
    ///
    /// - Returns: files of an earlier membership, which would say that the server is not a
    ///   member.
    mutating func join(_ data: String) throws(ContainerProblems) -> [String] {
        guard let address = environment.place("AVIARY_JOIN") else { return [] }
        let committed = committedMembers
        let listed = settings.all.compactMap {
            ContainerServers.number(of: $0.key, after: "server.").map { ServerID(Int64($0)) }
        }
        let derived = ContainerIdentity.id(
            ofPod: situation.hostName, among: committed?.members.map(\.id) ?? listed)
        guard let id = environment.identity?.id ?? derived else {
            throw ContainerProblems(
                "AVIARY_JOIN is set, but the id of this server is unknown: set ZOO_MY_ID. (The "
                    + "host name, \(situation.hostName), has no ordinal such as zk-3)")
        }
        guard settings["reconfigEnabled"] == "true" else {
            throw ContainerProblems(
                "AVIARY_JOIN needs ZOO_CFG_reconfigEnabled=true: members cannot be added without it"
            )
        }
        let isListed =
            committed.map { $0.member(ServerID(Int64(id))) != nil }
            ?? (settings["server.\(id)"] != nil)
        guard !isListed else { return [] }
        let parts = address.split(separator: ";", maxSplits: 1).map(String.init)
        var place = parts.first ?? ""
        for role in [":participant", ":observer"] where place.hasSuffix(role) {
            place = String(place.dropLast(role.count))
        }
        var obsolete: [String] = []
        if let committed {
            // The server was a member before. Its volume has the members from the time when it
            // left.
            settings.remove { $0.key == "dynamicConfigFile" }
            for line in committed.lines {
                if let pair = ContainerServers.pair(line) {
                    settings.set(pair.key, pair.value, "the data volume")
                }
            }
            // These files say that it was removed. Without them it joins like a new server, with
            // its old data.
            for directory in Set([data, settings["dataLogDir"] ?? data]).sorted() {
                let names = situation.list(directory) ?? []
                obsolete += names.filter { $0.hasPrefix("zoo.cfg.dynamic") || $0 == "identity" }
                    .map { "\(directory)/\($0)" }
            }
        }
        let client = parts.count > 1 ? ";\(parts[1])" : impliedClientPort
        settings.set("server.\(id)", "\(place):observer\(client)", "AVIARY_JOIN")
        notes.append(
            "server \(id) is not in the list of servers: it joins as an observer until "
                + "'\(Remedy(.apply).command())' adds it")
        return obsolete
    }

    /// The members from the dynamic file on the data volume.
    private var committedMembers: Membership? {
        guard let file = settings["dynamicConfigFile"], let text = situation.read(file) else {
            return nil
        }
        return try? DynamicFile.parse(text, file: file)
    }
}
