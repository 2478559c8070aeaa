// Decides which server a container is. A wrong id is worse than none: two servers with one id vote
// twice, and a server on the data of another one forgets its own promises.

internal import AviaryRecords

/// The facts that decide the id of a container's server.
struct ContainerIdentity {
    /// The id from the environment, and the variable that sets it.
    var named: (id: Int, source: String)?
    /// The container's host name.
    var hostName: String
    /// The path of `myid` on the data volume.
    var file: String
    /// The id in that file.
    var stored: Int?
    /// Whether the servers have agreed on the members.
    ///
    /// Only then can server 0 have left.
    var hasAgreedMembers = false

    /// Returns the id with its source; nil for a standalone server, which needs none.
    func decide(
        among members: [Member], isAlone: Bool
    ) throws(ContainerProblems) -> (id: Int, reason: String)? {
        let ids = members.map { Int($0.id.rawValue) }
        let found = named ?? (isAlone ? nil : derived(among: members))
        if let found, let stored, found.id != stored {
            throw ContainerProblems(
                "this is server \(found.id) (id from \(found.source)), but the data volume belongs "
                    + "to server \(stored) (id from \(file)). Give server \(found.id) its own "
                    + "volume, or set ZOO_MY_ID=\(stored) if this is server \(stored). If it has never "
                    + "served, delete the container with its anonymous volumes: docker compose rm -sfv SERVICE"
            )
        }
        if let found, !ids.isEmpty, !isAlone, !ids.contains(found.id) {
            guard !hasAgreedMembers || stored == nil else {
                throw ContainerProblems(
                    "server \(found.id) was removed from its ensemble: the members in its volume are "
                        + "\(list(ids)), and that list counts. To join again, start it with an empty volume"
                )
            }
            throw ContainerProblems(
                "this is server \(found.id) (id from \(found.source)), which is not among the "
                    + "servers (\(list(ids))). Add server.\(found.id)=HOST:2888:3888;2181, or "
                    + "correct the id"
            )
        }
        if let found { return (found.id, found.source) }
        if let stored { return (stored, file) }
        if isAlone { return ids.first.map { ($0, "the only server in the list") } }
        throw ContainerProblems(
            "This container does not know its id. Set ZOO_MY_ID to one of: \(list(ids)); each container "
                + "needs a different one. (The host name, \(hostName), matches no server and "
                + "has no ordinal such as zk-0)")
    }

    private func list(_ ids: [Int]) -> String { ids.map(String.init).joined(separator: ", ") }

    /// Returns the id of the server with this host name, else the id for the ordinal in the host
    /// name.
    func derived(among members: [Member]) -> (id: Int, source: String)? {
        let name = hostName.lowercased()
        guard !name.isEmpty else { return nil }
        let matching = members.filter { member in
            let host = member.quorum.host.description.lowercased()
            return host == name || host.hasPrefix(name + ".") || name.hasPrefix(host + ".")
        }
        if matching.count == 1, let member = matching.first {
            return (Int(member.id.rawValue), "the host name \(hostName)")
        }
        // If server 0 has left, only the volume still shows that the ids start at 0.
        let isCountedFromZero =
            hasAgreedMembers && stored != nil && stored == ContainerIdentity.ordinal(of: name)
        let ofPod = ContainerIdentity.id(ofPod: name, among: members.map(\.id))
        guard let id = isCountedFromZero ? stored : ofPod,
            members.contains(where: { Int($0.id.rawValue) == id })
        else { return nil }
        return (id, "the ordinal of the host name \(hostName)")
    }

    /// Returns the id for the ordinal in a host name.
    ///
    /// If the ids start at 0, the id is the ordinal itself, else the next number.
    static func id(ofPod hostName: String, among ids: [ServerID]) -> Int? {
        ordinal(of: hostName).map { ids.contains(ServerID(0)) ? $0 : $0 + 1 }
    }

    /// Returns the number at the end of a host name, such as 0 in `zk-0`.
    static func ordinal(of hostName: String) -> Int? {
        let label = hostName.split(separator: ".").first ?? ""
        guard let dash = label.lastIndex(of: "-"),
            let ordinal = ContainerServers.number(
                of: String(label[label.index(after: dash)...]), after: ""), ordinal < Int.max
        else { return nil }
        return ordinal
    }
}
