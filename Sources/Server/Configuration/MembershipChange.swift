import AviaryJute
package import AviaryRecords

// The next configuration of a reconfig request. The request lists the servers that join and leave,
// or all members.

extension Membership {
    /// Returns this configuration without the leaving servers and with the joining ones.
    ///
    /// `leaving`: ids separated by commas; unknown ids are ignored. `joining`: entries
    /// `server.N=host:quorum:election[:role];[host:]client`, or `N=…`, separated by commas. A
    /// member with the same id is replaced. An entry with only a TLS port for clients ends in
    /// `;;[host:]tlsClient`.
    ///
    /// - Throws: the problem with the request.
    package func changed(
        joining: String?, leaving: String?
    ) throws(MembershipProblem) -> Membership {
        guard !isHierarchical else {
            throw MembershipProblem("with groups or weights can only be replaced as a whole")
        }
        var next = self
        for item in Membership.items(leaving) {
            guard let id = Int64(item) else {
                throw MembershipProblem("\"\(item)\" is not a server id")
            }
            next.members.removeAll { $0.id == ServerID(id) }
        }
        for item in Membership.items(joining) {
            let member = try Membership.joiner(item)
            next.members.removeAll { $0.id == member.id }
            if let other = next.members.first(where: { $0.sharesAddress(with: member) }) {
                throw MembershipProblem(
                    "server.\(member.id) has an address that server.\(other.id) has too")
            }
            next.members.append(member)
        }
        next.members.sort { $0.id < $1.id }
        return next
    }

    /// Creates a configuration from all of its lines, separated by commas or newlines.
    ///
    /// - Throws: the problem with the request.
    package init(replacement text: String) throws(MembershipProblem) {
        let lines = text.split { $0 == "," || $0.isNewline }.map { String($0).trimmed }
        let file = PropertiesFile(lines.joined(separator: "\n"))
        if let entry = file.entries.first(where: { !Membership.isKey($0.key) }) {
            guard entry.key == "version" else {
                throw MembershipProblem("\(entry.key) is not allowed in a configuration")
            }
        }
        try self.init(version: 0, entries: file.entries, isAgreed: false)
    }

    private static func items(_ list: String?) -> [String] {
        (list ?? "").split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
    }

    private static func joiner(_ item: String) throws(MembershipProblem) -> Member {
        let halves = item.split(separator: "=", omittingEmptySubsequences: false)
        guard halves.count == 2, let number = halves[0].split(separator: ".").last,
            let id = Int64(String(number).trimmed), id >= 0
        else {
            throw MembershipProblem(
                "\"\(item)\" must be server.N=host:quorumPort:electionPort[:role];clientPort")
        }
        let member = try Member(id: ServerID(id), parsing: String(halves[1]))
        guard member.client != nil || member.secureClient != nil else {
            throw MembershipProblem(
                "\"\(item)\" has no client port: a server that joins needs all three")
        }
        return member
    }
}

/// A reconfig request that lists all members, names the next leader, or both.
///
/// The line `leader=N` exists only here. Leaders that run Apache ZooKeeper choose their successors
/// themselves, and refuse this line like every unknown one.
package struct MembershipReplacement: Equatable, Sendable {
    /// All members; nil if only the leader should change.
    package var membership: Membership?
    /// The server that should lead when the change comes into force; nil if the request names none.
    package var leader: ServerID?

    /// Parses lines separated by commas or newlines.
    package init(_ text: String) throws(MembershipProblem) {
        var lines = text.split { $0 == "," || $0.isNewline }.map { String($0).trimmed }
        if let place = lines.firstIndex(where: { $0.hasPrefix("leader=") }) {
            let number = String(lines.remove(at: place).dropFirst("leader=".count)).trimmed
            guard let id = Int64(number), id >= 0 else {
                throw MembershipProblem("leader=\(number) is not a server id")
            }
            leader = ServerID(id)
        }
        if leader == nil || lines.contains(where: { !$0.isEmpty }) {
            membership = try Membership(replacement: lines.joined(separator: "\n"))
        }
    }
}

extension Member {
    /// The problem with a line of several addresses if they are not enabled.
    package static let needsKey = "lists several addresses, which needs multiAddress.enabled=true"

    /// Whether both members would have to listen at the same address and port.
    ///
    /// Wildcard addresses are ignored.
    func sharesAddress(with other: Member) -> Bool {
        !Set(places).isDisjoint(with: other.places)
    }

    private var places: [Endpoint] {
        (quorumEndpoints + electionEndpoints + [client, secureClient].compactMap { $0 }).filter {
            !["0.0.0.0", "::", "0:0:0:0:0:0:0:0"].contains($0.host.description)
        }
    }
}
