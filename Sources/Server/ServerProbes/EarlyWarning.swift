/// The kinds of warnings that a server tells while they hold, as `mntr` names them.
package enum EarlyWarning: String, CaseIterable, Sendable {
    case answers, watches, disks, counters, certificates, files, acls, tree, memory, pod
    case applications, clients, health, history, former, secret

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
        case .health: "the disk, the network or the process is slow or stalls"
        case .history: "a client has seen later data than the ensemble has"
        case .former:
            "the server has set aside files that may be the only copy of acknowledged writes"
        case .secret: "the server does not require the secret in its file yet"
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
    /// The folder of the server that the command for the cure needs.
    package let folder: String?

    package init(
        _ kind: EarlyWarning, _ text: String, isError: Bool = false, folder: String? = nil
    ) {
        self.folder = folder
        self.kind = kind
        self.text = text
        self.isError = isError
    }
}

extension ProbeAddress {
    /// Returns what each server has found in its own disk, process and links; nil if it does not tell.
    ///
    /// Aviary answers this also without a leader, and without `mntr` in its whitelist.
    package static func diagnoses(_ places: [ProbeAddress]) -> [[ServerWarning]?] {
        ask("srvr?aviary?", places).map(ServerFigures.init).map { $0.hasHealth ? $0.warnings : nil }
    }
}

extension ServerFigures {
    /// Whether the server watches its own health.
    package var hasHealth: Bool { self["zk_health_early_warnings"] != nil }

    /// The warnings in the server's own words; it tells at most ten of each kind.
    package var warnings: [ServerWarning] {
        var all: [ServerWarning] = []
        for kind in EarlyWarning.allCases {
            var number = 1
            while let value = self["zk_\(kind.rawValue)_finding_\(number)"] {
                let text = String(value.drop { $0 != " " }.dropFirst())
                let folder = self["zk_\(kind.rawValue)_folder_\(number)"]?.dropFirst("in ".count)
                all.append(
                    ServerWarning(
                        kind, text, isError: value.hasPrefix("error"),
                        folder: folder.map(String.init)))
                number += 1
            }
        }
        return all
    }
}
