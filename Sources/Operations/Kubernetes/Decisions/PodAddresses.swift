import AviaryRecords

// The members are on the volumes, and the values of the chart can come to differ from them. A new
// cluster domain reaches the members. A new port stops the roll at its first pod.

extension Pod {
    /// The cluster domain of the values; nil if the pods have short names.
    var domain: String? { Pod.parts(of: host(of: id))?.domain }

    private static func parts(of host: String) -> (name: [Substring], domain: String)? {
        let labels = host.split(separator: ".", maxSplits: 4)
        guard labels.count == 5, labels[3] == "svc" else { return nil }
        return (Array(labels.prefix(3)), String(labels[4]))
    }

    /// Whether a member is a pod of this StatefulSet, with another cluster domain.
    func hasOtherDomain(_ member: Member) -> Bool {
        guard let stored = Pod.parts(of: member.quorum.host.description),
            let own = Pod.parts(of: host(of: member.id))
        else { return false }
        return stored.name == own.name && stored.domain != own.domain
    }

    /// Returns the members with the cluster domain of this pod; nil if they have it.
    func renamed(_ old: Membership) -> Membership? {
        guard old.members.contains(where: hasOtherDomain) else { return nil }
        var new = old
        for (place, stored) in old.members.enumerated() where hasOtherDomain(stored) {
            new.members[place] = member(stored.id) ?? stored
            new.members[place].role = stored.role
        }
        return new
    }

    /// Says which port of the values these members lack; the text follows the name of the pod.
    func refusal(ofPortsIn members: Membership?) -> String? {
        guard let stored = members?.member(id) ?? members?.members.first, let own = member(id)
        else { return nil }
        let ports = [
            ("client", stored.client?.port, own.client?.port),
            ("follower", stored.quorum.port, own.quorum.port),
            ("election", stored.election.port, own.election.port),
        ]
        for case (let name, let old?, let new?) in ports where old != new {
            return
                "starts no server: containerPorts.\(name) is \(new), but the members have \(old). Set it to \(old) again"
                + (name == "client" ? ". To give clients another port: service.ports.client" : "")
        }
        return nil
    }
}
