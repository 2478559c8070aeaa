/// The kinds of warnings that a server tells while they hold, as `mntr` names them.
package enum EarlyWarning: String, CaseIterable, Sendable {
    case answers, watches, disks, counters, certificates, files, acls, tree, memory, pod
    case applications, clients

    /// The trouble in words, if the server's own sentence is unknown.
    package var text: String {
        switch self {
        case .answers:
            "the data or the list of children of a znode is near jute.maxbuffer: above it, clients "
                + "cannot read the znode"
        case .watches: "the next change of a znode notifies so many clients that all others wait"
        case .disks: "a disk will soon be full"
        case .counters: "the sequence numbers of a znode are nearly or all used up"
        case .certificates: "a certificate expires within 30 days, or has expired"
        case .files: "the last start found damaged or missing data files"
        case .memory: "the tree is near the memory limit, where the leader refuses to let it grow"
        case .applications: "an application is near its quota, or not protected yet"
        case .clients:
            "the certificate of a connected client expires within 30 days, or has expired"
        case .pod: "the pod cannot do all its work"
        case .acls: "a znode has no known ACL"
        case .tree: "the tree differs from the leader's"
        }
    }
}

/// One warning of a server, with the znode or the file.
package struct ServerWarning: Hashable, Sendable {
    /// What the warning is about.
    package let kind: EarlyWarning
    /// The problem in one sentence.
    package let text: String
    /// Whether clients or servers fail already.
    package let isError: Bool

    package init(_ kind: EarlyWarning, _ text: String, isError: Bool = false) {
        self.kind = kind
        self.text = text
        self.isError = isError
    }
}

extension ServerFigures {
    /// The warnings in the server's own words; it tells at most ten of each kind.
    package var warnings: [ServerWarning] {
        var all: [ServerWarning] = []
        for kind in EarlyWarning.allCases {
            var number = 1
            while let value = self["zk_\(kind.rawValue)_finding_\(number)"] {
                let text = String(value.drop { $0 != " " }.dropFirst())
                all.append(ServerWarning(kind, text, isError: value.hasPrefix("error")))
                number += 1
            }
        }
        return all
    }
}
