import AviaryRecords

/// The hosts of all known servers.
///
/// A certificate for one of them belongs to a server, whatever address it connects from.
///
/// In container networks, a server often connects from another address than its name resolves to.
struct KnownHosts {
    /// The maximum number of dialed hosts to remember, which can include hosts of non-members.
    ///
    /// When it is reached, the list is cleared.
    private static let countMax = 1000

    private var members: Set<String> = []
    private var dialed: Set<String> = []

    var all: [String] { members.union(dialed).sorted() }

    /// Records a host that this server dials.
    ///
    /// Every voter is dialed before an election ends.
    mutating func dials(_ host: String) {
        if dialed.count >= KnownHosts.countMax { dialed.removeAll() }
        dialed.insert(host)
    }

    /// Records a new configuration.
    ///
    /// Hosts dialed before may not be members any more.
    mutating func changed(to membership: Membership) {
        dialed = []
        members = Set(
            membership.members.flatMap { member in
                member.quorumEndpoints.map(\.host.description)
                    + member.electionEndpoints.map(\.host.description)
            })
    }
}
